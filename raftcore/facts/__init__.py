"""What is true of a run, as values. Every sentence of the lab is made from these.

Facts go by the messages that were sent and delivered, and not by what Raft would have done, so they
stay true under a wrong rule. The invariants never use them, since a checker must not share its
reasoning with what it checks.
"""
