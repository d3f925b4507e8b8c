"""Programs for those who work on the lab. The Makefile starts them."""
