// The program runs one command for each byte of its input, and answers with that byte. It exits with 7 at the end of the input.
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

int main(void) {
	pthread_t t;
	for (char c; read(0, &c, 1) == 1; write(1, &c, 1)) {
		if (c == 't') threads(0);
		if (c == 'b') pthread_create(&t, 0, steps, 0);
		if (c == 'c') pthread_create(&t, 0, churn, 0);
	}
	_exit(7);
}
