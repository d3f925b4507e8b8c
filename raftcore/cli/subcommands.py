"""The type of the object to which each module adds its commands."""

from argparse import ArgumentParser
from collections.abc import Callable
from typing import Protocol


class Subcommands(Protocol):
    """What `ArgumentParser.add_subparsers` returns; argparse has no public name for its class."""

    add_parser: Callable[..., ArgumentParser]
