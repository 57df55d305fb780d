"""The requests of default-codes.test.ts."""

import sys

from clients import close_all, connect

client = connect(sys.argv[1], timeout=30)
DATA = bytes(100_000)


def multi():
    transaction = client.transaction()
    transaction.check("/", -1)
    transaction.set_data("/small", DATA)
    # A transaction returns its errors instead of raising them.
    return transaction.commit()[1]


for request in (lambda: client.set("/small", DATA), multi, lambda: client.get("/throttled")):
    try:
        outcome = request()
    except Exception as error:
        outcome = error
    print(type(outcome).__name__)
    client.get("/small")
close_all()
