"""The write-ahead log, and the disks that it runs on."""
