"""The exported page that plays a run without Python."""
