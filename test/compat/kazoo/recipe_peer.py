"""Uses kazoo's recipes on command. `support/recipe-peer.ts` describes the lines."""
import os
import sys
import threading
import time

from kazoo.client import KazooClient

client = KazooClient(hosts=sys.argv[1], timeout=int(sys.argv[2]) / 1000)
client.start(60)
releases = {}
texts = {}


def acquire(path, kind):
    """Returns the holder's node."""
    lock = {
        "lock": client.Lock,
        "read": client.ReadLock,
        "write": client.WriteLock,
        "semaphore": lambda path: client.Semaphore(path, max_leases=2),
        "election": lambda path: client.Election(path).lock,
    }[kind](path)
    lock.acquire()
    releases[path] = lock.release
    return lock.create_path if kind == "semaphore" else f"{path}/{lock.node}"


def put(path, kind, text, rank):
    queue = client.Queue(path) if kind == "simple" else client.LockingQueue(path)
    queue.put(text.encode(), int(rank) if kind == "priority" else 100)


def poll(path):
    client.sync(path)
    return client.Queue(path).get().decode()


def consume(path):
    queue = client.LockingQueue(path)
    texts[path] = []

    def work():
        while True:
            texts[path].append(queue.get().decode())
            queue.consume()

    threading.Thread(target=work, daemon=True).start()


def add(path, form):
    return (client.Counter(path, support_curator=form == "int32") + 1).post_value


def enter(path):
    barrier = client.DoubleBarrier(path, 2)
    barrier.enter()
    releases[path] = barrier.leave


def join(path, layout):
    party = (client.Party if layout == "kazoo" else client.ShallowParty)(path, "other")
    party.join()
    return ",".join(sorted(party))


def partition(path):
    partitioner = client.SetPartitioner(path, "abcde", identifier="other", time_boundary=0.2)
    while not partitioner.acquired:
        time.sleep(0.01)
    return ",".join(partitioner)


VERBS = {
    **{verb.__name__: verb for verb in [acquire, put, poll, consume, add, enter, join, partition]},
    "release": lambda path: releases.pop(path)(),
    "consumed": lambda path: ",".join(texts[path]),
    "claim": lambda path: client.LockingQueue(path).get().decode(),
    "set-barrier": lambda path: client.Barrier(path).create(),
    "pass-barrier": lambda path: client.Barrier(path).wait(),
}


def answer(path, verb, *words):
    try:
        line = f"{path} ok {VERBS[verb](path, *words)}\n"
    except Exception as error:
        line = f"{path} failed {error!r}\n"
    os.write(1, line.encode())


for command in sys.stdin:
    threading.Thread(target=answer, args=command.split(), daemon=True).start()
