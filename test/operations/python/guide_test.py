"""Runs the examples of the README and the guide as one program, and compares what they print."""

import contextlib
import io
import re
import shutil
import unittest
import urllib.request

from support import ADMIN, CLUSTER, PROJECT, URLS, admin

EXAMPLE = re.compile(r"^```python\n(.*?)^```\n(?:\n```text\n(.*?)^```)?", re.M | re.S)
DEFINITION = re.compile(r"^curl -X PUT http://[^/]*(\S+) \\\n +--json '(.*?)'", re.M | re.S)


class Guide(unittest.TestCase):
    def test_the_examples_print_what_the_page_shows(self):
        shutil.copy(CLUSTER["ca"], "ca.crt")
        pages = [PROJECT / "README.md", PROJECT / "docs/guide/python.md"]
        text = "".join(page.read_text(encoding="utf-8") for page in pages)
        for path, body in DEFINITION.findall(text):
            headers = {"Content-Type": "application/json"}
            request = urllib.request.Request(URLS[0] + path, body.encode(), headers, method="PUT")
            urllib.request.urlopen(request, context=ADMIN).close()
        examples = EXAMPLE.findall(text)
        self.assertGreater(len(examples), 5)
        names = {"URLS": URLS, "ADMIN": ADMIN, "password": CLUSTER["password"]}
        for code, shown in examples:
            code = re.sub(r'\["http://.*?\]', "URLS, tls=ADMIN, timeout=120", code)
            code = re.sub(r'\["https://.*?\]', "URLS", code)
            with contextlib.redirect_stdout(io.StringIO()) as printed:
                exec(code, names)
            self.assertEqual(printed.getvalue(), shown, code)
        names["kv"].put("note:guide", "logged in")
        self.assertEqual(admin().read("note:guide").value, "logged in")
