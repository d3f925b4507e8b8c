"""Frames on a connection."""

import pytest

from raftcore.live.wire import (
    MAX_FRAME_BYTES,
    RPC,
    TO_SERVER,
    FrameError,
    FrameReader,
    Parcel,
    StatusRequest,
    decode,
    encode_frame,
)
from raftcore.vocabulary.commands import Set
from raftcore.vocabulary.messages import AppendEntries, ClientRequest, Entry

MESSAGES = (
    Parcel(
        17, AppendEntries(2, "S1", 3, 1, (Entry(2, Set("x", "ü" * 300), "C1", 1, 9, 12.5),), 3, 7)
    ),
    Parcel(18, AppendEntries(2, "S1", 4, 2, (), 4, 8)),
)


@pytest.mark.parametrize("piece_bytes", [1, 3, 100, 10_000])
def test_frames_arrive_whole_in_pieces_of_any_size(piece_bytes: int):
    data = b"".join(map(encode_frame, MESSAGES))
    reader = FrameReader()
    bodies = [
        body
        for begin in range(0, len(data), piece_bytes)
        for body in reader.feed(data[begin : begin + piece_bytes])
    ]
    assert tuple(decode(RPC, body) for body in bodies) == MESSAGES
    assert not reader.is_within_frame


def test_a_frame_that_is_too_long_is_refused_before_it_arrives():
    reader = FrameReader()
    assert reader.feed(MAX_FRAME_BYTES.to_bytes(4, "big")) == []
    with pytest.raises(FrameError, match=r"4,194,305 bytes.*4,194,304"):
        FrameReader().feed((MAX_FRAME_BYTES + 1).to_bytes(4, "big"))


@pytest.mark.parametrize(
    "body",
    [b"", b"\xc1", b"\x93\x01", b"\x91" * 100_000, encode_frame(MESSAGES[0])[4:], b"\xa1\xff"],
)
def test_what_is_no_expected_message_is_refused(body: bytes):
    with pytest.raises(FrameError, match="not a valid message"):
        decode(TO_SERVER, body)


def test_clients_and_servers_have_different_messages():
    parcel = Parcel(1, ClientRequest("C1", 1, Set("x", "1")))
    request = encode_frame(parcel)[4:]
    assert decode(TO_SERVER, request) == parcel
    assert decode(TO_SERVER, encode_frame(StatusRequest())[4:]) == StatusRequest()
    with pytest.raises(FrameError):
        decode(RPC, request)


def test_a_message_that_fits_no_frame_is_refused():
    with pytest.raises(FrameError, match="at most 4,194,304"):
        encode_frame(Set("x", "1" * MAX_FRAME_BYTES))
