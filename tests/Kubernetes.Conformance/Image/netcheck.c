// What the tests need in a container and busybox lacks.
//   netcheck serve [http|udp|grpc]:PORT...  HTTP and UDP respond with "HOSTNAME PORT", HTTP also with method and path
//   netcheck udp ADDRESS PORT               sends a datagram and prints the response
//   netcheck relay ADDRESS PORT             serves HTTP on that port, and first requests each path from that address
//   netcheck tcp-dns ADDRESS TYPE NAME      succeeds if that server has an answer over TCP; the type is a number
//   netcheck euid                           prints the effective user id
#include <arpa/inet.h>
#include <fcntl.h>
#include <poll.h>
#include <resolv.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { MAX_PORTS = 8, UDP_TIMEOUT_MS = 2000 };

static char host[256];
static const char *relay_to;

static void stop(int signal) { _exit(0); }

static int connect_to(const char *address, int port) {
  struct sockaddr_in peer = {AF_INET, htons(port), {inet_addr(address)}};
  int fd = socket(AF_INET, SOCK_STREAM, 0);
  if (connect(fd, (struct sockaddr *)&peer, sizeof peer)) perror(address), _exit(1);
  return fd;
}

// /healthz fails while /tmp/sick exists, /link is an HTML page, and /requests has the requests so far that had a query.
// All requests are logged.
static void serve_http(int client, int port) {
  char line[2048], method[16], path[1024];
  FILE *in = fdopen(client, "r");
  if (!fgets(line, sizeof line, in) || sscanf(line, "%15s %1023s", method, path) != 2) return;
  while (fgets(line, sizeof line, in) && strlen(line) > 2) {}
  int sick = !strcmp(path, "/healthz") && !access("/tmp/sick", F_OK);
  dprintf(STDOUT_FILENO, "%s %s\n", method, path);
  int length = snprintf(line, sizeof line, "%s %d %s %s\n", host, port, method, path);
  if (relay_to) {
    char first;
    int server = connect_to(relay_to, port);
    dprintf(server, "%s %s HTTP/1.0\r\n\r\n", method, path);
    sick = read(server, &first, 1) != 1;
  }
  int page = !strcmp(path, "/link"), history = open("/tmp/requests", O_RDWR | O_CREAT | O_APPEND, 0666);
  if (strchr(path, '?')) dprintf(history, "%s %s\n", method, path);
  if (!strcmp(path, "/requests")) length = pread(history, line, sizeof line, 0);
  if (page) length = sprintf(line, "<a href=\"/next\">next</a>");
  dprintf(client, "HTTP/1.1 %s\r\nConnection: close\r\nContent-Type: text/%s\r\nContent-Length: %d\r\n\r\n%.*s",
          sick ? "500 Sick" : "200 OK", page ? "html" : "plain", length, strcmp(method, "HEAD") ? length : 0, line);
}

static void send_frame(int client, char type, char flags, const unsigned char *stream, const char *data, char size) {
  char frame[64] = {0, 0, size, type, flags};
  memcpy(frame + 5, stream, 4);
  memcpy(frame + 9, data, size);
  if (write(client, frame, 9 + size) < 0) _exit(1);
}

// Just enough of HTTP/2 (RFC 9113) to respond to every call with grpc.health.v1's SERVING.
static void serve_grpc(int client) {
  enum { DATA = 0, HEADERS = 1, SETTINGS = 4, PING = 6, END_STREAM = 1, ACK = 1, END_HEADERS = 4 };
  static const unsigned char connection[4];
  static char payload[1 << 16];
  unsigned char head[9];
  FILE *in = fdopen(client, "r");
  if (fread(payload, 24, 1, in) != 1) return;
  send_frame(client, SETTINGS, 0, connection, "", 0);
  while (fread(head, sizeof head, 1, in) == 1) {
    size_t size = head[1] << 8 | head[2];
    if (fread(payload, 1, size, in) != size) return;
    if (head[3] == SETTINGS && !(head[4] & ACK)) send_frame(client, SETTINGS, ACK, connection, "", 0);
    if (head[3] == PING && !(head[4] & ACK)) send_frame(client, PING, ACK, connection, payload, 8);
    if (head[3] != DATA || !(head[4] & END_STREAM)) continue;
    send_frame(client, HEADERS, END_HEADERS, head + 5, "\210\017\020\020application/grpc", 20);
    send_frame(client, DATA, 0, head + 5, "\0\0\0\0\2\010\1", 7);
    send_frame(client, HEADERS, END_HEADERS | END_STREAM, head + 5, "\0\013grpc-status\0010", 15);
  }
}

static void respond(int listener, char protocol, int port) {
  if (protocol == 'u') {
    char text[512];
    struct sockaddr_in peer;
    socklen_t size = sizeof peer;
    if (recvfrom(listener, text, sizeof text, 0, (struct sockaddr *)&peer, &size) < 0) return;
    sendto(listener, text, sprintf(text, "%s %d\n", host, port), 0, (struct sockaddr *)&peer, size);
    return;
  }
  int client = accept(listener, NULL, NULL);
  if (client >= 0 && fork() == 0) {
    protocol == 'g' ? serve_grpc(client) : serve_http(client, port);
    _exit(0);
  }
  close(client);
}

static int serve(int count, char **specs) {
  struct pollfd listeners[MAX_PORTS];
  int ports[MAX_PORTS], on = 1;
  gethostname(host, sizeof host);
  signal(SIGTERM, stop);
  signal(SIGCHLD, SIG_IGN);
  for (int i = 0; i < count; i++) {
    int udp = specs[i][0] == 'u', fd = socket(AF_INET, udp ? SOCK_DGRAM : SOCK_STREAM, 0);
    ports[i] = atoi(strchr(specs[i], ':') + 1);
    struct sockaddr_in any = {AF_INET, htons(ports[i])};
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (bind(fd, (struct sockaddr *)&any, sizeof any) || (!udp && listen(fd, 64))) return perror(specs[i]), 1;
    listeners[i] = (struct pollfd){fd, POLLIN};
  }
  while (poll(listeners, count, -1) >= 0)
    for (int i = 0; i < count; i++)
      if (listeners[i].revents) respond(listeners[i].fd, specs[i][0], ports[i]);
  return perror("poll"), 1;
}

static int query_udp(const char *address, int port) {
  char text[512];
  struct sockaddr_in peer = {AF_INET, htons(port), {inet_addr(address)}};
  struct pollfd reply = {socket(AF_INET, SOCK_DGRAM, 0), POLLIN};
  if (connect(reply.fd, (struct sockaddr *)&peer, sizeof peer) || write(reply.fd, "?", 1) != 1) return 1;
  int size = poll(&reply, 1, UDP_TIMEOUT_MS) == 1 ? read(reply.fd, text, sizeof text) : -1;
  return size < 0 || write(STDOUT_FILENO, text, size) != size;
}

// RFC 1035, 4.2.2: two bytes of length come before each message. Bytes 6 and 7 of its header count the answers.
static int query_dns(const char *address, int type, const char *name) {
  unsigned char message[512];
  int size = res_mkquery(0, name, 1, type, NULL, 0, NULL, message + 2, sizeof message - 2);
  int server = connect_to(address, 53);
  message[0] = size >> 8, message[1] = size;
  if (size < 0 || write(server, message, size + 2) < 0 || recv(server, message, 14, MSG_WAITALL) != 14) return 1;
  return !message[8] && !message[9];
}

int main(int argc, char **argv) {
  if (argc == 5 && !strcmp(argv[1], "tcp-dns")) return query_dns(argv[2], atoi(argv[3]), argv[4]);
  if (argc == 4 && !strcmp(argv[1], "relay")) {
    char spec[16];
    snprintf(spec, sizeof spec, "http:%s", argv[3]);
    relay_to = argv[2];
    return serve(1, (char *[]){spec});
  }
  if (argc >= 2 && argc - 2 <= MAX_PORTS && !strcmp(argv[1], "serve")) return serve(argc - 2, argv + 2);
  if (argc == 4 && !strcmp(argv[1], "udp")) return query_udp(argv[2], atoi(argv[3]));
  if (argc == 2 && !strcmp(argv[1], "euid")) return printf("%d\n", geteuid()) < 0;
  fputs("usage: netcheck serve PROTOCOL:PORT... | udp|relay ADDRESS PORT | tcp-dns ADDRESS TYPE NAME | euid\n", stderr);
  return 2;
}
