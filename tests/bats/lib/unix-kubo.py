"""Answers a few calls as Kubo does, and others with a long error, on the Unix socket that is the only argument."""
import http.server
import socketserver
import sys

ANSWERS = {
    "id": b'{"ID":"12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN",'
          b'"AgentVersion":"kubo/over-a-socket","Addresses":null}',
    "repo/stat": b'{"RepoSize":1000,"StorageMax":10000000000,"NumObjects":0,"RepoPath":"",'
                 b'"Version":"fs-repo@15"}',
    "files/stat": b'{"Size":1,"CumulativeSize":1,"Type":"file"}',
}
ERROR = b"no " * 50000


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        answer = ANSWERS.get(self.path.partition("/api/v0/")[2].partition("?")[0])
        self.send_response(200 if answer else 404)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(answer or ERROR)))
        self.end_headers()
        self.wfile.write(answer or ERROR)

    def address_string(self):
        return "socket"


socketserver.ThreadingMixIn.daemon_threads = True


class Server(socketserver.ThreadingMixIn, socketserver.UnixStreamServer):
    pass


Server(sys.argv[1], Handler).serve_forever()
