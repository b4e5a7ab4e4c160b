"""Sends a request to the first node that answers."""

import http.client
import ipaddress
import json
import re
import ssl
import threading
import time
from concurrent import futures
from typing import Any, NamedTuple

from ._errors import BlockringError, Denied, NotFound, Unavailable

type Json = dict[str, Any]

CONNECT_SECONDS = 3.0
ANSWER_SECONDS = 10.0
ADDRESS = re.compile(r"(?:(https?)://)?(?:\[([\w:.%]+)\]|([\w.-]+))(?::(\d{1,5}))?/?", re.ASCII)
ERRORS = {401: Denied, 403: Denied, 421: Denied, 429: Denied, 404: NotFound, 503: Unavailable, 504: Unavailable}


class Busy(Unavailable):
    """A node lives, and has no room for the request now."""


class Address(NamedTuple):
    text: str
    host: str
    port: int
    is_tls: bool


def parse(text: str) -> Address:
    match = ADDRESS.fullmatch(text)
    if not match or not 0 < int(match[4] or 7073) < 65536:
        raise BlockringError(f"the address {text!r} is not of the form [http[s]://]HOST[:PORT], IPv6 in brackets")
    return Address(text, match[2] or match[3], int(match[4] or 7073), match[1] == "https")


class Admin:
    """Keeps no connection, so threads and forked processes can share it. Requests must be safe to repeat."""

    def __init__(self, addresses: str, token: str, ca_file: str) -> None:
        if not (token.isascii() and token.isprintable()):  # The error of http.client would show the token.
            raise BlockringError("the token must be one line of ASCII")
        self._addresses = [parse(one.strip()) for one in addresses.split(",")]
        self._token, self._ca_file = token, ca_file
        try:
            self._tls = ssl.create_default_context(cafile=ca_file or None)
        except OSError as e:
            raise BlockringError(f"the CA file {ca_file} cannot be used: {e}") from None

    def __reduce__(self) -> tuple[type[Admin], tuple[str, str, str]]:
        """A DataLoader pickles its data set for each worker, and a TLS context cannot be pickled."""
        return Admin, (",".join(one.text for one in self._addresses), self._token, self._ca_file)

    def ask(self, target: str, deadline: float, body: Json | None = None) -> Json:
        """Sends a GET, or a POST of the body. The deadline is a value of time.monotonic()."""
        addresses, tried, is_busy = self._addresses, [], False
        for i, address in enumerate(addresses):
            # A silent node must leave time for the others.
            seconds = min(ANSWER_SECONDS, max(0.001, deadline - time.monotonic()) / (len(addresses) - i))
            # A socket's timeout bounds neither the lookup of a name nor an answer that trickles, so a thread asks.
            answer: futures.Future[Json] = futures.Future()
            threading.Thread(target=self._fill, args=(answer, address, target, body, seconds), daemon=True).start()
            try:
                return answer.result(seconds)
            except TimeoutError:
                tried.append(f"{address.text}: no answer within {seconds:.1f} s")
            except ssl.SSLCertVerificationError as e:
                why = f"its certificate is not trusted ({e.verify_message})"
                raise BlockringError(f"{address.text}: {why}; check the address and CACHECTL_CA_FILE") from None
            except (OSError, ValueError, http.client.HTTPException, Unavailable) as e:
                tried.append(f"{address.text}: {e}")
                is_busy |= isinstance(e, Busy)
            # The next request begins at the node that answers, which is also the first to know of a change.
            self._addresses = addresses[i + 1 :] + addresses[: i + 1]
        raise (Busy if is_busy else Unavailable)("no node could answer:\n  " + "\n  ".join(tried))

    def _fill(self, answer: futures.Future[Json], to: Address, target: str, body: Json | None, seconds: float) -> None:
        try:
            answer.set_result(self._exchange(to, target, body, seconds))
        except Exception as e:
            answer.set_exception(e)

    def _exchange(self, to: Address, target: str, body: Json | None, seconds: float) -> Json:
        headers = {"content-type": "application/json", "x-blockring-deadline-millis": str(max(1, int(seconds * 900)))}
        connection = (
            http.client.HTTPSConnection(to.host, to.port, timeout=min(seconds, CONNECT_SECONDS), context=self._tls)
            if to.is_tls
            else http.client.HTTPConnection(to.host, to.port, timeout=min(seconds, CONNECT_SECONDS))
        )
        try:
            connection.connect()
            connection.sock.settimeout(seconds)
            if self._token:
                if not (to.is_tls or ipaddress.ip_address(connection.sock.getpeername()[0]).is_loopback):
                    raise BlockringError(f"{to.text}: the token would travel in clear; write https:// in the address")
                headers["authorization"] = f"Bearer {self._token}"
            method, content = ("POST", json.dumps(body)) if body else ("GET", None)
            connection.request(method, f"/api/v1/{target}", content, headers)
            response = connection.getresponse()
            text = response.read()
        finally:
            connection.close()
        try:
            answer: Json = json.loads(text)
            if response.status < 300:
                return answer
            error = answer["error"]
            raise (Busy if error["code"] == "busy" else ERRORS.get(response.status, BlockringError))(error["message"])
        except (ValueError, KeyError, TypeError):
            raise Unavailable(f"its answer ({response.status}) is not one of the admin API") from None
