"""Runs on a student's computer: saves their work, tries it, and packs it."""
