def test_without_plotly_a_function_is_drawn_as_plain_lines(
    cluster: Cluster, monkeypatch: pytest.MonkeyPatch
):
    monkeypatch.setattr(live_plot, "find_spec", lambda _name: None)
    plot = LivePlot(cluster, lambda view: {"a < b": -2 if view.at_ms > 500 else None})
    wait_until(lambda: plot.state)
    picture = ElementTree.fromstring(plot.state["figure"])
    assert {"a < b", "-2", "0", "1,300 ms"} <= set(picture.itertext())
    [line] = picture.findall("{*}path")
    assert line.attrib["d"].startswith("M22")  # after the gap
    with pytest.raises(ModuleNotFoundError, match="need plotly"):
        _ = plot.data
