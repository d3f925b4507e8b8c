"""The texts that the ring has both in the browser and in pictures.

`make tidy` writes constants.js from this file.
"""

MEMBER_NOTES = {"voter": "", "learner": "learner", "outsider": "not a member"}
"""The note for each kind of membership. A voter needs none."""
PAUSED_NOTE = "paused"
CAN_WIN = "can win"
CANNOT_WIN = "can't win"
