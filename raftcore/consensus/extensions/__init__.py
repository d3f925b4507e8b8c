"""Extensions to Figure 2 from the paper's later sections, the thesis and etcd, one per module."""
