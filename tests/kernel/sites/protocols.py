"""With `serve`, the servers of protocols.rs. With a domain, a gRPC client that streams in both directions."""

import http.server
import queue
import ssl
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import grpc

KEY, CHAIN = Path("key").read_bytes(), Path("chain").read_bytes()


def shout(words, context):
    for word in words:
        yield word.upper()
    context.abort(grpc.StatusCode.NOT_FOUND, "no more")


def serve():
    methods = {"Shout": grpc.stream_stream_rpc_method_handler(shout)}
    server = grpc.server(ThreadPoolExecutor(), [grpc.method_handlers_generic_handler("Echo", methods)])
    server.add_insecure_port("0.0.0.0:4000")
    server.add_secure_port("0.0.0.0:4001", grpc.ssl_server_credentials([(KEY, CHAIN)]))
    server.start()

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain("chain", "key")
    panel = http.server.ThreadingHTTPServer(("", 4002), http.server.SimpleHTTPRequestHandler)
    panel.socket = context.wrap_socket(panel.socket, server_side=True)
    panel.serve_forever()


def call(domain):
    options = [("grpc.ssl_target_name_override", domain), ("grpc.enable_http_proxy", 0)]
    channel = grpc.secure_channel("10.0.0.2:443", grpc.ssl_channel_credentials(CHAIN), options)
    words = queue.Queue()
    answers = channel.stream_stream("/Echo/Shout")(iter(words.get, None), timeout=60)
    # Each word waits for the answer to the last one, so a proxy that buffers would hang.
    for word in [b"one", b"two"]:
        words.put(word)
        print(next(answers).decode())
    words.put(None)
    print(f"{answers.code().name}: {answers.details()}")


if sys.argv[1] == "serve":
    serve()
else:
    call(sys.argv[1])
