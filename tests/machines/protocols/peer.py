#!/usr/bin/python3
"""Sends the packets of a protocol, without their contents: `serve PROTOCOL`, or `ask PROTOCOL HOST`.

A client exits with 0 if its whole exchange works.
"""

import select
import socket
import struct
import sys

GROUPS = {"mdns": ("224.0.0.251", 5353), "grid": ("230.0.0.4", 23688)}


def udp(port=0):
    own = socket.socket(type=socket.SOCK_DGRAM)
    own.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
    own.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b"eth0")
    own.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    own.bind(("0.0.0.0", port))  # noqa: S104
    return own


def member(protocol):
    group, port = GROUPS[protocol]
    own = udp(port)
    request = socket.inet_aton(group) + bytes(4) + struct.pack("i", socket.if_nametoindex("eth0"))
    own.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, request)
    # Only another host can answer.
    own.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_LOOP, 0)
    return own


def echo(*sockets):
    while True:
        for own in select.select(sockets, [], [])[0]:
            own.sendto(*own.recvfrom(99))


def serve(protocol):
    if protocol == "ftp":
        listeners = [socket.create_server(("", port)) for port in (21, 50000)]
        while True:
            for listener in select.select(listeners, [], [])[0]:
                listener.accept()[0].sendall(b"hello")
    elif protocol == "sip":
        echo(udp(5060), udp(10000))
    elif protocol == "tftp":
        requests = udp(69)
        while True:
            client, transfer = requests.recvfrom(99)[1], udp()
            transfer.sendto(b"first block", client)
            if select.select([transfer], [], [], 2)[0]:
                transfer.sendto(b"second block", client)
    elif protocol == "dhcp":
        requests = udp(67)
        while True:
            requests.sendto(requests.recv(99), ("255.255.255.255", 68))
    else:
        own = member(protocol)
        while True:
            if own.recv(99) == b"who":
                own.sendto(b"here", GROUPS[protocol])


def broadcast_without_address():
    header = bytes.fromhex("4500 001d 0000 0000 4011 7ad1 00000000 ffffffff")
    with socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM) as link:
        link.sendto(header + struct.pack("!4H", 68, 67, 9, 0) + b"?", ("eth0", 0x0800, 0, 0, b"\xff" * 6))


def ask(protocol, host):
    socket.setdefaulttimeout(2)
    own = udp(68 if protocol == "dhcp" else 0)
    if protocol == "ftp":
        for port in (21, 50000):
            assert socket.create_connection((host, port)).recv(99)
        return
    if protocol == "sip":
        own.sendto(b"invite", (host, 5060))
        own.recv(99)
        own.sendto(b"audio", (host, 10000))
    elif protocol == "tftp":
        own.sendto(b"read", (host, 69))
        own.sendto(b"acknowledged", own.recvfrom(99)[1])
    elif protocol == "dhcp":
        broadcast_without_address()
    else:
        own = member(protocol)
        own.sendto(b"who", GROUPS[protocol])
    own.recv(99)


{"serve": serve, "ask": ask}[sys.argv[1]](*sys.argv[2:])
