"""A test with many calls."""

import os
import unittest
from urllib.request import Request, urlopen


class Crowd(unittest.TestCase):
    def test_many_users_sign_up(self):
        for user in range(100, 112):
            url = f"http://{os.environ['CHAOS_ADDRESS']}/users/{user}"
            self.assertEqual(urlopen(Request(url, method="PUT")).status, 201)
