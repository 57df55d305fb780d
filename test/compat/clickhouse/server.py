"""Runs the ClickHouse server that the library LIBRARY contains, with the configuration FILE."""
import ctypes
import os
import sys

library, file = sys.argv[1:]
arguments = [b"clickhouse-server", f"--config-file={file}".encode()]
vector = (ctypes.c_char_p * (len(arguments) + 1))(*arguments, None)
# mainEntryClickHouseServer(int, char**)
main = ctypes.CDLL(library)["_Z25mainEntryClickHouseServeriPPc"]
os._exit(main(len(arguments), vector))
