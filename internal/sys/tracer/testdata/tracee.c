// The program runs one command for each byte of its input, and answers with that byte. It exits with 7 at the end of the input.
#include <fcntl.h>
#include <netinet/in.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

void step(void) {}
void in_child(void) {}
void never(void) {}

void *steps(void *unused) {
	sigset_t all;
	sigfillset(&all);
	pthread_sigmask(SIG_BLOCK, &all, 0);
	for (int i = 0; i < 25; i++) step();
	return 0;
}

void *threads(void *unused) {
	pthread_t t[4];
	for (int i = 0; i < 4; i++) pthread_create(&t[i], 0, steps, 0);
	for (int i = 0; i < 4; i++) pthread_join(t[i], 0);
	return 0;
}

void *churn(void *unused) {
	for (int status;; threads(0)) {
		pid_t child = fork();
		if (child == 0) {
			in_child();
			execl("/bin/true", "true", NULL);
			_exit(1);
		}
		if (waitpid(child, &status, 0) != child || status != 0) abort();
	}
}

void files(void) {
	int fd = open("a.tmp", O_CREAT | O_WRONLY, 0600);
	fsync(1);
	ftruncate(fd, 1);
	fdatasync(fd);
	rename("a.tmp", "b.db");
	fsync(fd);
	unlink("b.db");
}

void rewrite(void) {
	struct sockaddr_in self = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
	socklen_t size = sizeof self;
	int s = socket(AF_INET, SOCK_DGRAM, 0);
	bind(s, (void *)&self, size);
	getsockname(s, (void *)&self, &size);
	connect(s, (void *)&self, size);
	int fd = open("state7", O_CREAT | O_TRUNC | O_WRONLY, 0600);
	write(fd, "a", 1);
	fsync(fd);
	send(s, "1", 1, 0);
	write(fd, "b", 1);
	write(s, "2", 1);
	write(fd, "c", 1);
}

int main(void) {
	pthread_t t;
	for (char c; read(0, &c, 1) == 1; write(1, &c, 1)) {
		if (c == 't') threads(0);
		if (c == 'b') pthread_create(&t, 0, steps, 0);
		if (c == 'c') pthread_create(&t, 0, churn, 0);
		if (c == 'f') files();
		if (c == 'r') rewrite();
	}
	_exit(7);
}
