"""The course: recipes, challenges, predictions, and exercises with their points."""
