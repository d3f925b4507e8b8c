"""Past moments, forks, and copying a run as code."""

import re

from playwright.sync_api import Locator, Page, expect

from browser.lab_page import (
    LIMIT_MS,
    button,
    clock_ms,
    leader,
    open_tab,
    opened,
    printed,
    server,
    submit,
    wait_until,
)

RUN = """from raftcore import Cluster
from widgets import Lab, Replay
cluster = Cluster(size=3, seed=7)
cluster.run_for(2000)
"""
LAB = RUN + "lab = Lab(cluster, playing=False)\nlab.speed = 1 / 3\nlab"
REPLAY = RUN + (
    "cluster.crash('S1')\ncluster.run_for(500)\nlab = Replay(cluster)\nlab.pause()\n"
    "lab.speed = 1 / 3\nlab"
)


def scrubber(page: Page) -> Locator:
    return page.get_by_role("slider", name="moment")


def moment_ms(page: Page) -> float:
    """More exact than the clock."""
    return float(scrubber(page).input_value())


def rings(page: Page) -> Locator:
    return page.locator(".rl-ring")


def expect_clock(page: Page, ms: str) -> None:
    expect(page.locator("[data-clock]")).to_have_text(f"{ms} ms", timeout=LIMIT_MS)


def test_the_past_is_shown_by_mouse_and_keys(notebook: Page):
    lab = opened(notebook, LAB)
    end_ms = clock_ms(lab)
    place = scrubber(lab).bounding_box()
    lab.mouse.click(place["x"] + place["width"] / 4, place["y"] + place["height"] / 2)
    wait_until(lab, lambda: abs(clock_ms(lab) - end_ms / 4) < end_ms / 20)
    expect(scrubber(lab)).to_have_attribute(
        "aria-valuetext", re.compile(rf"^\d+ ms of {end_ms:,} ms$"), timeout=LIMIT_MS
    )

    before = moment_ms(lab)
    scrubber(lab).press("ArrowLeft")
    wait_until(lab, lambda: moment_ms(lab) < before)
    earlier = moment_ms(lab)
    server(lab, "S2").click()
    lab.keyboard.press("ArrowRight")
    wait_until(lab, lambda: earlier < moment_ms(lab) <= before)

    scrubber(lab).press("Home")
    expect_clock(lab, "0")
    expect(server(lab, "S1")).to_have_attribute(
        "aria-label", re.compile("term 0"), timeout=LIMIT_MS
    )
    scrubber(lab).press("End")
    expect_clock(lab, f"{end_ms:,}")
    expect(button(lab, "now")).to_be_hidden(timeout=LIMIT_MS)

    open_tab(lab, "Events")
    elected = lab.locator(".rl-events li", has_text="is leader of term").first
    elected.get_by_role("button").click()
    at = elected.locator(".rl-at").inner_text()
    expect_clock(lab, at)
    leader(lab)
    button(lab, "now").click()
    expect_clock(lab, f"{end_ms:,}")
    assert int(float(printed(lab, "cluster.now_ms"))) == end_ms


def test_an_action_in_the_past_is_executed_in_a_fork(notebook: Page):
    lab = opened(notebook, LAB)
    end_ms = clock_ms(lab)
    first = leader(lab)
    scrubber(lab).press("PageDown")
    wait_until(lab, lambda: clock_ms(lab) < end_ms)
    at_ms = clock_ms(lab)
    server(lab, first).click()
    button(lab, "crash").click()
    asked = lab.locator(".rl-question")
    expect(asked).to_contain_text(
        f"You are viewing {at_ms:,} ms. The past can't change.", timeout=LIMIT_MS
    )
    expect(server(lab, first)).to_have_attribute(
        "aria-label", re.compile("leader"), timeout=LIMIT_MS
    )

    expect(button(lab, "fork-and-do")).to_be_focused()
    lab.keyboard.press("Enter")
    expect(rings(lab)).to_have_count(2, timeout=LIMIT_MS)
    expect(asked).to_be_hidden(timeout=LIMIT_MS)
    selected, parent = rings(lab).first, rings(lab).last
    expect(selected.locator(f"[data-server={first}]")).to_have_attribute(
        "aria-label", re.compile("crashed"), timeout=LIMIT_MS
    )
    expect(parent.locator(f"[data-server={first}]")).to_have_attribute(
        "aria-label", re.compile("leader"), timeout=LIMIT_MS
    )
    places = [ring.bounding_box() for ring in (selected, parent)]
    assert places[0]
    assert places[1]
    assert places[0]["x"] < places[1]["x"]  # the controlled run stays on the left
    tree = lab.locator(".rl-forks")
    expect(tree).to_contain_text(f"first differ at {at_ms:,} ms", timeout=LIMIT_MS)

    lab.keyboard.press("Space")  # the question is gone, and shortcuts still work
    expect(
        rings(lab).first.get_by_role("button", name=re.compile(r"^S\d, leader, term [2-9]"))
    ).to_be_visible(timeout=LIMIT_MS)
    expect(rings(lab).last.locator(f"[data-server={first}]")).to_have_attribute(
        "aria-label", re.compile("leader, term 1"), timeout=LIMIT_MS
    )
    button(lab, "compare-plot").click()
    expect(lab.locator(".rl-commit:visible")).to_have_count(2)
    expect(lab.locator(".rl-log:visible, .rl-kv:visible")).to_have_count(0)
    button(lab, "compare-stores").click()
    expect(lab.locator(".rl-kv:visible")).to_have_count(2)
    expect(lab.locator(".rl-log:visible")).to_have_count(0)
    button(lab, "runs").click()
    expect(tree.locator(".rl-fork-mark:visible")).to_have_count(2, timeout=LIMIT_MS)
    lab.locator("[data-run='1']").click()
    expect(rings(lab).first.locator(f"[data-server={first}]")).to_have_attribute(
        "aria-label", re.compile("leader, term 1"), timeout=LIMIT_MS
    )
    button(lab, "alone").click()
    expect(rings(lab)).to_have_count(1, timeout=LIMIT_MS)


def test_the_copied_code_repeats_the_run_exactly(notebook: Page, jupyter):
    lab = opened(notebook, LAB)
    submit(lab, "x", "1")
    server(lab, "S3").click()
    button(lab, "isolate").click()
    button(lab, "step").click()
    button(lab, "more-controls").click()
    button(lab, "share").click()
    button(lab, "copy-code").click()
    text = lab.locator(".rl-share textarea")
    expect(text).to_have_value(re.compile("cluster.isolate"), timeout=LIMIT_MS)
    code = text.input_value()
    button(lab, "more-controls").click()  # its menus would cover the next cell
    assert (
        printed(
            lab,
            (
                f"(was := cluster) and exec({code!r}) or was.trace.to_bytes() == "
                "cluster.trace.to_bytes()"
            ),
        )
        == "True"
    )

    button(lab, "more-controls").click()
    button(lab, "save").click()
    expect(lab.locator(".rl-note")).to_contain_text("which repeats the run", timeout=LIMIT_MS)
    expect(lab.locator(".rl-lab :popover-open")).to_have_count(0)  # nothing covers it
    assert (
        len([*jupyter.folder.glob("run-seed7-*.json"), *jupyter.folder.glob("run-seed7-*.parquet")])
        == 2
    )


def test_a_replay_offers_a_fork_for_an_action(notebook: Page):
    lab = opened(notebook, REPLAY)
    expect(server(lab, "S1")).to_have_attribute(
        "aria-label", re.compile("term 0"), timeout=LIMIT_MS
    )
    button(lab, "play").click()
    wait_until(lab, lambda: clock_ms(lab) > 100)
    scrubber(lab).press("End")
    expect_clock(lab, "2,500")
    expect(button(lab, "step")).to_have_attribute(
        "title", "the recording ends here", timeout=LIMIT_MS
    )
    server(lab, "S1").click()
    button(lab, "restart").click()
    expect(lab.locator(".rl-question")).to_contain_text("This is a recording at", timeout=LIMIT_MS)
    button(lab, "fork-and-do").click()
    expect(rings(lab)).to_have_count(2, timeout=LIMIT_MS)
    expect(rings(lab).first.locator("[data-server=S1]")).to_have_attribute(
        "aria-label", re.compile("follower"), timeout=LIMIT_MS
    )
    expect(rings(lab).last.locator("[data-server=S1]")).to_have_attribute(
        "aria-label", re.compile("crashed"), timeout=LIMIT_MS
    )


def compared(page: Page) -> Page:
    lab = opened(page, LAB)
    button(lab, "more-controls").click()
    button(lab, "fork").click()
    expect(rings(lab)).to_have_count(2, timeout=LIMIT_MS)
    return lab


def test_the_buttons_of_two_runs_stay_in_place_whatever_the_sentence(notebook: Page):
    lab = compared(notebook)
    expect(lab.locator(".rl-state")).to_be_visible(timeout=LIMIT_MS)
    buttons = [button(lab, "go-parted"), button(lab, "runs")]
    places = [it.bounding_box() for it in buttons]
    button(lab, "narration-back").click()
    expect(lab.locator(".rl-sentence")).to_be_visible(timeout=LIMIT_MS)
    assert [it.bounding_box() for it in buttons] == places


def test_the_sentence_says_left_only_while_there_is_a_right(notebook: Page):
    lab = compared(notebook)
    sentence = lab.locator(".rl-state")
    expect(sentence).to_have_text(re.compile(r"^S\d leads"), timeout=LIMIT_MS)
    prefix = "(node) => getComputedStyle(node, '::before').content"
    open_tab(lab, "Space-time")
    expect(lab.locator(".rl-log:visible")).to_have_count(0, timeout=LIMIT_MS)
    expect(lab.locator(".rl-run-title:visible")).to_have_count(2)
    expect(button(lab, "compare-plot")).to_be_hidden()
    assert "Left" in sentence.evaluate(prefix)
    open_tab(lab, "Events")
    expect(rings(lab).last).to_be_hidden(timeout=LIMIT_MS)
    assert "Left" not in sentence.evaluate(prefix)


def test_escape_dismisses_the_question_before_it_leaves_maximise(notebook: Page):
    lab = opened(notebook, LAB)
    button(lab, "maximise").click()
    scrubber(lab).press("PageDown")
    expect(button(lab, "now")).to_be_visible(timeout=LIMIT_MS)
    lab.keyboard.press("3")
    lab.keyboard.press("c")
    expect(button(lab, "fork-and-do")).to_be_focused(timeout=LIMIT_MS)
    lab.keyboard.press("Escape")
    expect(lab.locator(".rl-question")).to_be_hidden(timeout=LIMIT_MS)
    expect(lab.locator(".rl-lab:popover-open")).to_have_count(1)
    expect(rings(lab)).to_have_count(1)
    lab.keyboard.press("Escape")
    expect(lab.locator(".rl-lab:popover-open")).to_have_count(0)


def test_the_answers_to_a_question_share_a_line(notebook: Page):
    lab = opened(notebook, LAB)
    scrubber(lab).press("PageDown")
    expect(button(lab, "now")).to_be_visible(timeout=LIMIT_MS)
    lab.keyboard.press("3")
    lab.keyboard.press("c")
    asked = lab.locator(".rl-question")
    expect(asked).to_be_visible(timeout=LIMIT_MS)
    for width in range(220, 460, 20):
        asked.evaluate("(node, width) => { node.style.width = `${width}px` }", width)
        yes, no = (it.bounding_box()["y"] for it in asked.get_by_role("button").all())
        assert yes == no, width
