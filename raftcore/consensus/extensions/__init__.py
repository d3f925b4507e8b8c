"""What the paper's later sections and the thesis add to Figure 2, one file for each."""
