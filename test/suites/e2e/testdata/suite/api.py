"""Tests with a fixed name, which pass only once on the same data."""

import os
import unittest
from urllib.request import Request, urlopen


class SignUp(unittest.TestCase):
    def test_new_user_has_a_profile(self):
        url = f"http://{os.environ['CHAOS_ADDRESS']}/users/1"
        self.assertEqual(urlopen(Request(url, method="PUT")).status, 201)
        self.assertEqual(urlopen(url).read(), b"1")


class Broken(unittest.TestCase):
    def test_never_passes(self):
        self.assertEqual(1, 2)
