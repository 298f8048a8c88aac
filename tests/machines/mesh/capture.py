"""Prints each kind of IPv4 packet on eth0 once, until the standard input ends. It leaves out the hosts in its arguments."""

import select
import socket
import sys

ALL_PROTOCOLS = 3
ICMP, UDP = 1, 17
UNREACHABLE = 3
PORTS = (51820).to_bytes(2, "big") * 2
MESSAGE_TYPES = range(1, 5)


def is_wireguard(packet: bytes) -> bool:
    # A closed port returns the start of the encrypted packet.
    if packet[9] == ICMP and packet[20] == UNREACHABLE:
        return is_wireguard(packet[28:])
    return packet[9] == UDP and packet[20:24] == PORTS and int.from_bytes(packet[28:32], "little") in MESSAGE_TYPES


def main() -> None:
    capture = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ALL_PROTOCOLS))
    print("ready", flush=True)
    kinds = set()
    while sys.stdin not in select.select([capture, sys.stdin], [], [])[0]:
        frame, (interface, *_) = capture.recvfrom(128)
        if interface != "eth0" or frame[12:14] != b"\x08\x00":
            continue
        packet = frame[14:]
        hosts = [socket.inet_ntoa(packet[start : start + 4]) for start in (12, 16)]
        if set(hosts).isdisjoint(sys.argv[1:]):
            kinds.add("wireguard" if is_wireguard(packet) else f"protocol {packet[9]} from {hosts[0]} to {hosts[1]}")
    print(*sorted(kinds), sep="\n")


main()
