"""What users hold: `Cluster`, its clients and servers, and its run as code or as a link."""
