"""A course as one file: its handout, the grading of a class, and the results.

`course_file` reads course.toml, `roster` finds each student's files, `class_grading` grades each
of the `tasks` for each student, and `results` writes the tables and pages.
"""
