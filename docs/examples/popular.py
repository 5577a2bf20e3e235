#!/usr/bin/env python3
"""Prints the top ten pages of a snapshot topic, read from stdin as tab-separated keys and values."""
import json
import sys
from collections import Counter
from decimal import Decimal

pages = {}  # by input partition and page id
for line in sys.stdin:
    key, _, value = line.rstrip("\n").partition("\t")
    if "/" in key:  # other keys hold markers and the ranking
        pages[key] = json.loads(value)  # None deletes a page

state = max((p["state"] for p in pages.values() if p), default=None)  # only the newest state counts
popularity = Counter()
for key, p in pages.items():
    if p and p["state"] == state:
        s = p["sums"]
        popularity[key.partition("/")[2]] += (
            Decimal("0.8") * s["clicks"] + Decimal("0.8") * Decimal(s["stayNano"]) / 10**9 + s["like"])
for page, p in sorted(popularity.items(), key=lambda item: (-item[1], item[0]))[:10]:
    print(f"({page},{p})")
