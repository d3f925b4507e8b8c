"""`raft-lab` speeds up the connection to a kernel, unless the user has chosen another."""

import socket
import subprocess
import sys

import pytest

pytestmark = pytest.mark.slow

PRINT_THE_CLASS = """
import contextlib, os, sys
from jupyter_server.serverapp import ServerApp
from raftcore.cli import main, open_tour

def start(server):
    print(server.web_app.settings["kernel_websocket_connection_class"].__name__, flush=True)
    os._exit(0)

ServerApp.start = start
open_tour._start_compiling = contextlib.nullcontext
main.main(["--no-browser", "--port=0", *sys.argv[1:]])
"""
CLASS = "--ServerApp.kernel_websocket_connection_class"
CHANNELS = "jupyter_server.services.kernels.connection.channels.ZMQChannelsWebsocketConnection"


@pytest.mark.parametrize(
    "option, expected",
    [
        ("--ip=127.0.0.1", "PromptConnection"),
        (f"{CLASS}={CHANNELS}", "ZMQChannelsWebsocketConnection"),
        ("--gateway-url=http://127.0.0.1:{port}", "GatewayWebSocketConnection"),
    ],
)
def test_the_users_connection_class_or_gateway_stays(option, expected, tmp_path):
    with socket.create_server(("127.0.0.1", 0)) as gateway:
        own_option = option.format(port=gateway.getsockname()[1])
        command = [sys.executable, "-c", PRINT_THE_CLASS, own_option]
        output = subprocess.check_output(command, cwd=tmp_path, encoding="utf-8")
    assert output.split()[-1] == expected
