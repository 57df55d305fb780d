"""An application that runs while its servers are restored.

`survivor.py CONNECT_STRING` keeps the value of /state up to date by a watch alone, and writes all the
time. After each write it prints its session and that value, if they have changed.
"""

import sys
import time

from kazoo.exceptions import KazooException

from clients import connect

client = connect(sys.argv[1], timeout=6)
client.create("/locks/n-", ephemeral=True, sequence=True)
cached = [None]
client.DataWatch("/state", lambda data, _: cached.__setitem__(0, data))
last = None
while True:
    time.sleep(0.05)
    try:
        client.set("/beat", b"")
    except KazooException:
        continue
    session = client.client_id
    if session is None:
        # The connection was lost right after the reply.
        continue
    line = "alive %x %s" % (session[0], (cached[0] or b"").decode())
    if line != last:
        print(line, flush=True)
    last = line
