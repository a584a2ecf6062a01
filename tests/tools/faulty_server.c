/* A server for tests/tools/crashes.rs. It pretends to be a single agent, and has a fault for each of some paths. */

#include <arpa/inet.h>
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static pthread_mutex_t queue_lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t queue_changed = PTHREAD_COND_INITIALIZER;
static pthread_mutex_t plan_lock = PTHREAD_MUTEX_INITIALIZER;
static const char *endpoint;
static volatile int *volatile nowhere;
static void *volatile allocated;
static volatile int counter, is_stuck, crashes_at_stop;

static void *wait_for_work(void *unused) {
    pthread_mutex_lock(&queue_lock);
    for (;;) pthread_cond_wait(&queue_changed, &queue_lock);
    return unused;
}

static void write_to_null(void) { *nowhere = 1; }

static void lock_twice(void) {
    pthread_mutex_lock(&plan_lock);
    pthread_mutex_lock(&plan_lock);
}

static void lose_memory(void) {
    /* several blocks, as a register may still point to the last one */
    for (int i = 0; i < 10; i++) allocated = malloc(64);
}

static void use_after_free(void) {
    allocated = malloc(8);
    free(allocated);
    *(volatile char *)allocated = 1;
}

static void overflow(void) {
    counter = INT_MAX;
    counter = counter + is_stuck + 1;
}

static void *serve(void *socket) {
    int client = (int)(long)socket;
    char request[8192] = "", body[1024] = "[{}]";
    if (read(client, request, sizeof request - 1) < 0) return NULL;

    if (strstr(request, " /crash ")) write_to_null();
    if (strstr(request, " /crash-at-stop ")) crashes_at_stop = 1;
    if (strstr(request, " /leak ")) lose_memory();
    if (strstr(request, " /use-after-free ")) use_after_free();
    if (strstr(request, " /overflow ")) overflow();
    if (strstr(request, " /hang ")) is_stuck = 1;
    if (is_stuck || strstr(request, " /deadlock ")) lock_twice();

    if (strstr(request, " /_api/agency/config "))
        snprintf(body, sizeof body,
                 "{\"term\":1,\"commitIndex\":1,\"leaderId\":\"A\",\"lastAcked\":{},\"configuration\":"
                 "{\"id\":\"A\",\"endpoint\":\"%s\",\"active\":[\"A\"],\"pool\":{\"A\":\"%s\"}}}", endpoint, endpoint);
    if (strstr(request, " /_admin/debug/failat/all ")) strcpy(body, "[]");
    if (strstr(request, " /_api/agency/write ")) strcpy(body, "{\"results\":[1]}");
    dprintf(client, "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Type: application/json\r\n"
                    "Content-Length: %zu\r\n\r\n%s", strlen(body), body);

    /* unread parts of the request would reset the connection */
    shutdown(client, SHUT_WR);
    while (read(client, request, sizeof request) > 0) {}
    close(client);
    return NULL;
}

static void start_thread_with(void *(*function)(void *), long argument) {
    pthread_t thread;
    if (pthread_create(&thread, NULL, function, (void *)argument) == 0) pthread_detach(thread);
}

static void *accept_clients(void *listener) {
    for (;;) {
        int client = accept((int)(long)listener, NULL, NULL);
        if (client >= 0) start_thread_with(serve, client);
    }
    return NULL;
}

int main(int count, char **arguments) {
    for (int i = 1; i < count; i++) {
        if (!strcmp(arguments[i], "--version")) return puts("3.12.0\nserver-version: 3.12.0") < 0;
        if (!strcmp(arguments[i], "--server.endpoint")) endpoint = arguments[i + 1];
    }
    if (!endpoint) return 2;

    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(atoi(strrchr(endpoint, ':') + 1))};
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    int listener = socket(AF_INET, SOCK_STREAM, 0), on = 1, received;
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (bind(listener, (struct sockaddr *)&address, sizeof address) || listen(listener, 64)) return 3;

    sigset_t stop;
    sigemptyset(&stop);
    sigaddset(&stop, SIGTERM);
    pthread_sigmask(SIG_BLOCK, &stop, NULL);
    signal(SIGPIPE, SIG_IGN);
    for (int i = 0; i < 5; i++) start_thread_with(wait_for_work, 0);
    start_thread_with(accept_clients, listener);

    sigwait(&stop, &received);
    if (crashes_at_stop) write_to_null();
    return 0;
}
