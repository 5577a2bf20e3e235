"""Converts an access log in the common or combined format to visits for `ops console producer -f json`."""
import collections
import datetime
import json
import re
import sys

REQUEST = re.compile(r'\[([^]]+)\] "(\S+) (\S+)[^"]*" (\d{3}) ')

# Adjust these three to your site.
ASSET = re.compile(
    r"\.(css|[cm]?js|map|json|wasm|webmanifest|txt|xml|rss|atom|a?png|jpe?g|gif|svg|ico|bmp|webp|avif"
    r"|woff2?|[ot]tf|eot|mp[34]|m4[asv]|m3u8|webm|mov|og[gv]|wav|vtt|zip|gz)$",
    re.IGNORECASE,
)
# Below these paths, a name such as Node.js is a title, not a file.
PAGE_PREFIXES = ("/wiki/", "/tag/", "/tags/", "/topics/")
TRACKING = re.compile(
    r"utm_\w+|fbclid|gclid|gclsrc|gad_source|gbraid|wbraid|dclid|srsltid|msclkid|yclid|ttclid|twclid|igshid"
    r"|li_fat_id|mc_[ce]id|mkt_tok|_ga|_gl|_hsenc|_hsmi|spm",
    re.IGNORECASE,
)


def is_asset(target):
    path = target.partition("?")[0]
    return ASSET.search(path) and not path.startswith(PAGE_PREFIXES)


def page_id(target):
    """Drops tracking parameters, which would make each visit a page of its own. Other parameters stay as they are."""
    path, _, query = target.replace("|", "%7C").partition("?")
    kept = [p for p in query.split("&") if p and not TRACKING.fullmatch(p.partition("=")[0])]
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
    if method != "GET" or status not in ("200", "304") or is_asset(target):
        lines["skipped"] += 1
        continue
    lines["visits"] += 1
    print(json.dumps({"value": page_id(target) + "|1|0|0", "time": time.isoformat()}))

print(", ".join(f"{lines[kind]} {kind}" for kind in ("visits", "skipped", "unreadable")), file=sys.stderr)
sys.exit(0 if lines["visits"] else 1)
