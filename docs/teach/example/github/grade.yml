# Grades each push by a student. Put this file into .github/workflows of the repository that students copy,
# and autograder.py with the folders raftcore and labs into a public repository.
name: Grade
on: push
permissions:
  contents: read
jobs:
  grade:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
      - uses: actions/checkout@v7
        with:
          repository: YOUR-ORGANIZATION/autograder
          path: .autograder
      - uses: actions/setup-python@v7
        with:
          python-version: "3.15"
      - name: Install bubblewrap
        run: |
          sudo apt-get update -qq
          sudo apt-get install -qq --yes bubblewrap
      - name: Write result.json
        run: python .autograder/autograder.py
      - uses: actions/upload-artifact@v7
        with:
          name: result
          path: result.json
