"""Playback: the player, its position, its runs and forks, and the frames that views get."""
