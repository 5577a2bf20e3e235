"""Converts an access log in the common or combined format to visits for `ops console producer -f json`."""
import collections
import datetime
import json
import re
import sys

REQUEST = re.compile(r'\[([^]]+)\] "(\S+) (\S+)[^"]*" (\d{3}) ')

# Adjust these four to your site. Page ids are published, so they must not contain secrets or personal data.
# The query parameters that identify a page, such as ["id"]. All others are dropped.
PARAMETERS = []
# The paths that contain a token, such as /users/password-reset/TOKEN. They are not counted.
PRIVATE = re.compile(
    r"(?i:/(\w+[-_])?(reset|password|confirm|verify|activate|invites?|unsubscribe|login|auth|token)([-_]account)?/.)"
    # Within a longer name, such a word counts unless only numbers and lowercase words follow.
    r"|(?i:reset|passw|confirm|verif|activat|invit|unsubscri|login|signin|auth(?!ors?/)|token|recover)"
    r".*/(?!([a-z._-]*|\d+)(/|$))"
    r"|\w(@|%40)[\w-]+\.[A-Za-z]"  # an email address
)
ASSET = re.compile(
    r"\.(css|[cm]?js|map|json|wasm|webmanifest|txt|xml|rss|atom|a?png|jpe?g|gif|svg|ico|bmp|webp|avif"
    r"|woff2?|[ot]tf|eot|mp[34]|m4[asv]|m3u8|webm|mov|og[gv]|wav|vtt|zip|gz)$",
    re.IGNORECASE,
)
# Below these paths, a name such as Node.js is a title, not a file.
PAGE_PREFIXES = ("/wiki/", "/tag/", "/tags/", "/topics/")

# Session ids in a path, as in Java's /a;jsessionid=ID and ASP.NET's /(S(ID))/a.
SESSION = re.compile(r"(;|%3B\w+(=|%3D))[^/]*|/\((\w\([^/)]*\))+\)", re.IGNORECASE)
# A query without its question mark, or with an escaped one, as in a broken link.
STRAY_QUERY = re.compile(r"(&|%3F|%26)[\w-]+(=|%3D).*", re.IGNORECASE)


def page_id(target):
    """Returns the path with the listed parameters, or None if the target is not a public page."""
    path, _, query = target.replace("|", "%7C").partition("#")[0].partition("?")
    if not path.startswith("/"):
        return None
    path = SESSION.sub("", STRAY_QUERY.sub("", path)) or "/"
    if PRIVATE.search(path) or (ASSET.search(path) and not path.startswith(PAGE_PREFIXES)):
        return None
    values = dict(parameter.partition("=")[::2] for parameter in re.split("[&;?]", query))
    kept = [f"{name}={values[name]}" for name in PARAMETERS if name in values]
    return path + "?" + "&".join(kept) if kept else path


sys.stdin.reconfigure(encoding="utf-8-sig", errors="backslashreplace", newline=None)
lines = collections.Counter()
for number, line in enumerate(sys.stdin, 1):
    if not line.strip():
        continue
    try:
        when, method, target, status = REQUEST.search(line).groups()
        time = datetime.datetime.strptime(when, "%d/%b/%Y:%H:%M:%S %z")
    except (AttributeError, ValueError):
        if not lines["unreadable"]:
            print(f"line {number} is not a request in the common log format and UTF-8: {line[:80]!r}", file=sys.stderr)
        lines["unreadable"] += 1
        continue
    page = page_id(target)
    if method != "GET" or status not in ("200", "304") or not page:
        lines["skipped"] += 1
        continue
    lines["visits"] += 1
    print(json.dumps({"value": page + "|1|0|0", "time": time.isoformat()}), flush=True)

print(", ".join(f"{lines[kind]} {kind}" for kind in ("visits", "skipped", "unreadable")), file=sys.stderr)
sys.exit(0 if lines["visits"] else 1)
