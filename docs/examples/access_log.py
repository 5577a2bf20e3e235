"""Converts an access log in the common or combined format to visits for `ops console producer -f json`."""
import collections
import datetime
import json
import re
import sys

REQUEST = re.compile(r'\[([^]]+)\] "(\S+) (\S+)[^"]*" (\d{3}) ')
ASSET = re.compile(r"\.(css|m?js|map|png|jpe?g|gif|svg|ico|webp|avif|woff2?|ttf|eot|txt|xml)$", re.IGNORECASE)

sys.stdin.reconfigure(encoding="utf-8-sig", errors="backslashreplace", newline=None)
lines = collections.Counter()
for number, line in enumerate(sys.stdin, 1):
    if not line.strip():
        continue
    try:
        when, method, page, status = REQUEST.search(line).groups()
        time = datetime.datetime.strptime(when, "%d/%b/%Y:%H:%M:%S %z")
    except (AttributeError, ValueError):
        if not lines["unreadable"]:
            print(f"line {number} is not a request in the common log format and UTF-8: {line[:80]!r}", file=sys.stderr)
        lines["unreadable"] += 1
        continue
    if method != "GET" or status not in ("200", "304") or ASSET.search(page.partition("?")[0]):
        lines["skipped"] += 1
        continue
    lines["visits"] += 1
    print(json.dumps({"value": page.replace("|", "%7C") + "|1|0|0", "time": time.isoformat()}))

print(", ".join(f"{lines[kind]} {kind}" for kind in ("visits", "skipped", "unreadable")), file=sys.stderr)
sys.exit(0 if lines["visits"] else 1)
