"""The simulated cluster. Users' calls enter at `api`, and a lab's at `control`."""
