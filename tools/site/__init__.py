"""Builds the site: the documents, the lab as a page, and the course in JupyterLite."""
