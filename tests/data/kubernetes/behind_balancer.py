"""Runs the real Traefik with the rendered values, and prints its answers to the requests of a load balancer.

Usage: behind_balancer.py TRAEFIK VALUES

The values become the options that Traefik's chart makes of them. Everything is on loopback: 127.9.x.y stands for 10.9.x.y.
"""

import json
import socket
import subprocess
import sys
import tempfile
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

BALANCER, NODE, HOST = "127.9.102.7", "127.9.1.21", "ui.example.com"


class Rancher(BaseHTTPRequestHandler):
    """Redirects like `HTTPRedirect` of rancher/dynamiclistener."""

    def do_GET(self):
        if self.headers["X-Forwarded-Proto"] not in ("https", "wss"):
            self.wfile.write(b"HTTP/1.1 302 Found\r\nLocation: https://ui.example.com/\r\nContent-Length: 8\r\n\r\nredirect")
        elif self.headers["Upgrade"]:
            self.wfile.write(b"HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
            self.wfile.write(self.rfile.read(4))
        else:
            self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 7\r\n\r\nrancher")


def request(port, source, host, path, is_websocket=False):
    connection = "Upgrade\r\nUpgrade: websocket" if is_websocket else "close"
    with socket.create_connection(("127.0.0.1", port), 60, (source, 0)) as client:
        client.sendall(f"GET {path} HTTP/1.1\r\nHost: {host}\r\nX-Forwarded-Proto: https\r\nConnection: {connection}\r\n\r\n".encode())
        reply = client.makefile("rb")
        status = reply.readline().split()[1].decode()
        while reply.readline().strip():
            pass
        if status == "101":
            client.sendall(b"echo")
            return f"{status} {reply.read(4).decode()}"
        return f"{status} {reply.read(8).decode()}"


def wait_for_routes(port):
    for _ in range(600):
        try:
            if not request(port, BALANCER, HOST, "/").startswith("404"):
                return
        except ConnectionRefusedError:
            pass
        time.sleep(0.1)


def main(program, values):
    rancher = ThreadingHTTPServer(("127.0.0.1", 0), Rancher)
    threading.Thread(target=rancher.serve_forever, daemon=True).start()
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    web, check = values["ports"]["web"], values["ingressRoute"]["healthcheck"]
    routers = {
        "check": {"entryPoints": check["entryPoints"], "rule": check["matchRule"], "service": "ping@internal"},
        "rancher": {"rule": f"Host(`{HOST}`) && PathPrefix(`/`)", "service": "rancher"},
    }
    services = {"rancher": {"loadBalancer": {"servers": [{"url": f"http://127.0.0.1:{rancher.server_port}"}]}}}
    trusted = ",".join(cidr.replace("10.", "127.", 1) for cidr in web["forwardedHeaders"]["trustedIPs"])
    with tempfile.NamedTemporaryFile("w", suffix=".yaml") as routes:
        json.dump({"http": {"routers": routers, "services": services}}, routes)
        routes.flush()
        options = [
            "--global.checkNewVersion=false",
            "--global.sendAnonymousUsage=false",
            "--ping=true",
            "--entryPoints.traefik.address=127.0.0.1:0",
            f"--entryPoints.web.address=127.0.0.1:{port}",
            f"--entryPoints.web.forwardedHeaders.trustedIPs={trusted}",
            f"--entryPoints.web.transport.respondingTimeouts.idleTimeout={web['transport']['respondingTimeouts']['idleTimeout']}",
            f"--providers.file.filename={routes.name}",
        ]
        with subprocess.Popen([program, *options], stdout=sys.stderr) as traefik:
            try:
                wait_for_routes(port)
                print("health check:", request(port, BALANCER, "10.9.1.11", "/healthz"))
                print("page:", request(port, BALANCER, HOST, "/dashboard/"))
                print("health path of rancher:", request(port, BALANCER, HOST, "/healthz"))
                print("websocket:", request(port, BALANCER, HOST, "/v3/connect", is_websocket=True))
                print("page from a node:", request(port, NODE, HOST, "/dashboard/"))
            finally:
                traefik.kill()


main(sys.argv[1], json.loads(sys.argv[2]))
