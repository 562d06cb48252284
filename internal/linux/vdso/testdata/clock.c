// Clock prints the wall clock for each byte that it reads, as returned by clock_gettime, gettimeofday and time. Another thread
// reads the clock all the time. With the argument fork, a child process answers.
#include <pthread.h>
#include <stdio.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

static void *read_clock(void *unused) {
	struct timespec t;
	for (;;)
		clock_gettime(CLOCK_REALTIME, &t);
	return unused;
}

static void print_clock(void) {
	struct timespec ts;
	struct timeval tv;
	clock_gettime(CLOCK_REALTIME, &ts);
	gettimeofday(&tv, NULL);
	printf("%lld %lld %lld\n", ts.tv_sec * 1000000000LL + ts.tv_nsec, (tv.tv_sec * 1000000LL + tv.tv_usec) * 1000,
		(long long)time(NULL));
	fflush(stdout);
}

int main(int argc, char **argv) {
	(void)argv;
	pthread_t thread;
	pthread_create(&thread, NULL, read_clock, NULL);
	for (char c; read(0, &c, 1) == 1;) {
		if (argc == 1) {
			print_clock();
		} else if (fork() == 0) {
			print_clock();
			_exit(0);
		} else {
			wait(NULL);
		}
	}
	return 0;
}
