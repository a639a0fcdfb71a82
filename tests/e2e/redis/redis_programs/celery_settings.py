"""Runs the manual's code for Celery."""

import re
from pathlib import Path

MANUAL = Path(__file__).resolve().parents[4] / "deploy/docs/reference/redis-queues.md"
[code] = re.findall(r"```python\n(.*?)```", MANUAL.read_text(), re.DOTALL)
exec(code, {})
