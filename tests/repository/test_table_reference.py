"""The reference of a run's tables is generated from their schemas."""

import pytest

from tools.table_reference import END, PAGE, with_current_tables

TEXT = PAGE.read_text(encoding="utf-8")


def test_the_page_is_current() -> None:
    assert with_current_tables(TEXT) == TEXT, "run make tidy"


def test_outdated_columns_are_replaced_and_handwritten_text_is_kept() -> None:
    page = TEXT.replace(END, f"{END}\nA note.")
    outdated_page = page.replace("| float64 |", "| float32 |")
    assert outdated_page != page
    assert with_current_tables(outdated_page) == page


@pytest.mark.parametrize("marker", ["writes run.events", END])
def test_a_missing_marker_is_reported_with_its_table(marker: str) -> None:
    with pytest.raises(ValueError, match=r"run\.events"):
        with_current_tables(TEXT.replace(marker, "", 1))
