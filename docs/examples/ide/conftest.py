import json
import subprocess
from collections.abc import Iterator

import pytest


@pytest.fixture(scope="session")
def kafka() -> Iterator[dict[str, str]]:
    """Yields the variables of ops test, such as KAFKA_BOOTSTRAP_SERVERS."""
    command = ["ops", "test", "--reuse"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as ops:
        line = ops.stdout.readline() if ops.stdout else b""
        if not line:
            pytest.fail("the test cluster did not start")
        yield json.loads(line)
