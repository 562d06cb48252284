"""Prints the titles of the documents whose file is missing or wrong, as JSON."""
import http.client
import itertools
import json
import sys

connection = http.client.HTTPConnection(sys.argv[1])


def get(path):
    connection.request("GET", path)
    return connection.getresponse().read()


broken = []
for page in itertools.count(1):
    items = json.loads(get(f"/api/collections/documents/records?perPage=1000&page={page}"))["items"]
    if not items:
        break
    for item in items:
        expected = item["file"].split("_")[0] + " " + item["title"]
        if get(f"/api/files/documents/{item['id']}/{item['file']}") != expected.encode():
            broken.append(item["title"])
print(json.dumps(broken))
