"""Works around Podman's issue 16383 in Compose 1. Python loads this module from PYTHONPATH.

Podman 4.3 fails to inspect a container whose process exits between the open and the read of
/proc/PID/cgroup. Compose polls a dependency until it has exited, so it can meet that moment.
Such a request changes nothing, and its repetition finds the container stopped.
"""
import re

from docker import APIClient

EXITED = re.compile(r"read /proc/\d+/cgroup: no such process")
send_once = APIClient.send


def send(client, request, **options):
    response = send_once(client, request, **options)
    only_reads = request.method == "GET" or request.path_url.endswith("/wait")
    if only_reads and response.status_code == 500 and EXITED.search(response.text):
        return send_once(client, request, **options)
    return response


APIClient.send = send
