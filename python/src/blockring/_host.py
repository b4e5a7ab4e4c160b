"""What this host knows of its cluster: the defaults of `cachectl init`, and its mounts."""

import contextlib
import os
import re
from collections.abc import Callable
from pathlib import Path, PurePosixPath

from ._admin import Json
from ._errors import Denied, NotFound

MOUNT_TABLE = Path("/proc/self/mountinfo")
MOUNT = re.compile(r"^\S+ \S+ \S+ (\S+) (\S+) .* - fuse\.blockring blockring:(\S+)", re.M)


def server_defaults() -> dict[str, str]:
    """Returns the variables for jobs. Root gets no other ones, because no call needs an operator."""
    file = Path(os.getenv("CACHECTL_ETC", "/etc/blockring"), "jobs/cachectl.env")
    try:
        return dict(re.findall(r"^(\w+)=(.*)$", file.read_text(), re.M))
    except FileNotFoundError:
        return {}
    except OSError as e:
        raise Denied(f"{file} cannot be read: {e.strerror}") from None


def in_cluster(name: str, volumes: Callable[[], list[Json]]) -> str:
    """Returns /VOLUME/KEY for a URL or a path in a mount, by the rules of cachectl. Nodes resolve hf:// themselves."""
    if re.match(r"(?!hf:)\w+://", name):
        known = volumes()
        places = {f"s3://{one['name']}": one["name"] for one in known}
        places |= {one["location"].rstrip("/"): one["name"] for one in known}
        place = max((place for place in places if f"{name}/".startswith(f"{place}/")), key=len, default=None)
        if place is None:
            raise NotFound(f"{name} is in none of {', '.join(places)}")
        return f"/{places[place]}{name[len(place) :]}"
    shown = None if name.startswith("hf://") else _in_mount(name)
    return name if not shown or any(f"{name}/".startswith(f"/{one['name']}/") for one in volumes()) else shown


def _in_mount(name: str) -> str | None:
    local, shown = PurePosixPath(os.path.abspath(name)), None
    with contextlib.suppress(OSError):
        for fields in MOUNT.findall(MOUNT_TABLE.read_text(errors="replace")):  # A later mount covers an earlier one.
            root, directory, mounted = (re.sub(r"\\([0-7]{3})", lambda m: chr(int(m[1], 8)), one) for one in fields)
            if local.is_relative_to(directory):
                shown = str(PurePosixPath("/", mounted, root.lstrip("/"), local.relative_to(directory)))
    return shown
