"""Extensions to Figure 2 from the paper's later sections and the thesis, one in each module."""
