from raftcore.course.grading import student_seed


def test_each_student_and_assignment_has_a_seed_of_its_own() -> None:
    seeds = {
        student_seed(f"student {number}", task)
        for number in range(300)
        for task in ("lab 01", "lab 02")
    }
    assert len(seeds) == 600


def test_a_name_may_be_typed_in_capital_letters_or_with_spaces() -> None:
    assert student_seed("Ada ", "Lab 01") == student_seed("ada", "lab 01")


def test_a_name_is_the_same_however_its_accents_are_encoded() -> None:
    assert student_seed("Zoe\u0308", 1) == student_seed("Zoë", "1")
