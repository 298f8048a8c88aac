"""Writes one file into the storage of the archive. pgBackRest 2.60 has removed `repo-put`. Rendered by rancher-gen."""

import base64
import hashlib
import hmac
import http.client
import re
import tempfile
import time
import urllib.parse

from node import MARKS, Json, MemberError
from repository import ARCHIVE, Repository, run_sftp


def put(repository: Repository, path: str, content: bytes) -> None:
    storage = repository.storage
    target = f"{storage['repo1-path']}/{path}"
    if "bucket" in ARCHIVE:
        put_into_bucket(storage, target, content)
        return
    with tempfile.NamedTemporaryFile(dir=MARKS, prefix="upload-") as file:
        file.write(content)
        file.flush()
        quoted_target = re.sub(r"""[\s"'\\#]""", r"\\\g<0>", target)
        run_sftp(storage["repo1-sftp-private-key-file"], f"put -f {file.name} {quoted_target}")


def signed_headers(storage: Json, host: str, path: str, content: bytes) -> dict[str, str]:
    """Returns the headers of a PUT with Signature Version 4."""
    now, digest = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime()), hashlib.sha256(content).hexdigest()
    # A bucket with Object Lock needs the MD5.
    md5 = base64.b64encode(hashlib.md5(content, usedforsecurity=False).digest()).decode()
    headers = {"content-md5": md5, "host": host, "x-amz-content-sha256": digest, "x-amz-date": now}
    names = ";".join(headers)
    request = "\n".join(["PUT", path, "", *(f"{name}:{value}" for name, value in headers.items()), "", names, digest])
    scope = f"{now[:8]}/{ARCHIVE['region']}/s3/aws4_request"
    text = "\n".join(["AWS4-HMAC-SHA256", now, scope, hashlib.sha256(request.encode()).hexdigest()])
    signature = f"AWS4{storage['repo1-s3-key-secret']}".encode()
    for part in [*scope.split("/"), text]:
        signature = hmac.digest(signature, part.encode(), "sha256")
    login = f"Credential={storage['repo1-s3-key']}/{scope},SignedHeaders={names},Signature={signature.hex()}"
    return {**headers, "authorization": f"AWS4-HMAC-SHA256 {login}"}


def put_into_bucket(storage: Json, key: str, content: bytes) -> None:
    host = ARCHIVE["host"] if ARCHIVE["port"] == http.client.HTTPS_PORT else f"{ARCHIVE['host']}:{ARCHIVE['port']}"
    path = urllib.parse.quote(f"/{ARCHIVE['bucket']}{key}")
    connection = http.client.HTTPSConnection(host, timeout=60)
    try:
        connection.request("PUT", path, content, signed_headers(storage, host, path, content))
        response = connection.getresponse()
    except (OSError, http.client.HTTPException) as error:
        raise MemberError(f"{host} does not answer: {error}") from error
    finally:
        connection.close()
    if response.status != http.HTTPStatus.OK:
        raise MemberError(f"{host} refuses to store {path}: {response.status} {response.reason}")
