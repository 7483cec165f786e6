"""Usage: run_etcd3gw.py PORT. Runs the installed tests of etcd3gw against 127.0.0.1:PORT, and fails if any is skipped."""
import socket
import sys
import unittest

# The tests always connect to port 2379, where a developer may have a cluster of their own.
resolve = socket.getaddrinfo
socket.getaddrinfo = lambda host, port, *more: resolve(*(('127.0.0.1', sys.argv[1]) if port == 2379 else (host, port)), *more)

suite = unittest.defaultTestLoader.loadTestsFromNames(['etcd3gw.tests.test_client', 'etcd3gw.tests.test_etcd3gw'])
result = unittest.TextTestRunner(sys.stdout, verbosity=2).run(suite)
sys.exit(0 if result.wasSuccessful() and not result.skipped and result.testsRun >= 27 else 1)
