"""A shop that takes orders. gunicorn serves `application`, and `python shop.py` creates the table.

POST /orders/ID stores an order, GET / lists all orders, and GET /ready is the health check.
"""

import sys
from wsgiref.types import StartResponse, WSGIEnvironment

import psycopg


def query(statement: str, *values: str) -> list[str]:
    """Returns after the commit. A failover closes all connections, so each request opens a new one."""
    with psycopg.connect(connect_timeout=3, autocommit=True) as connection:
        cursor = connection.execute(statement.encode(), values)
        return [str(row[0]) for row in cursor] if cursor.description else []


def respond(method: str, path: str) -> tuple[str, list[str]]:
    if method == "POST" and path.startswith("/orders/"):
        # A request that failed can still have been stored. With the client's own id, it is safe to repeat.
        query("insert into orders values (%s) on conflict do nothing", path.removeprefix("/orders/"))
        return "201 Created", ["confirmed"]
    if path == "/":
        return "200 OK", query("select id from orders order by placed")
    if path == "/ready":
        # A server that is cut off from the database then gets no requests from the proxies.
        return "200 OK", query("select 'ready'")
    return "404 Not Found", ["no such page"]


def application(request: WSGIEnvironment, start: StartResponse) -> list[bytes]:
    try:
        status, lines = respond(request["REQUEST_METHOD"], request["PATH_INFO"])
    except psycopg.OperationalError as error:
        print(error, file=sys.stderr)
        status, lines = "503 Service Unavailable", ["please try again"]
    body = "".join(f"{line}\n" for line in lines).encode()
    start(status, [("Content-Type", "text/plain; charset=utf-8"), ("Content-Length", str(len(body)))])
    return [body]


if __name__ == "__main__":
    query("create table if not exists orders (id text primary key, placed timestamptz default now())")
