// A correct step before the start of a store, which one hook of chaosctl breaks. The argument selects it.
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <unistd.h>

static void tick(int signal) {}

// A local disk never returns EINTR, so it does not retry.
static int sync_under_a_timer(void) {
	struct sigaction action = {.sa_handler = tick};
	struct itimerval often = {{0, 20}, {0, 20}};
	int fd = open("probe", O_CREAT | O_WRONLY, 0600);
	sigaction(SIGALRM, &action, NULL);
	setitimer(ITIMER_REAL, &often, NULL);
	for (int i = 0; i < 2000; i++)
		if (sync_file_range(fd, 0, 0, 0) != 0) return 1;
	return 0;
}

static int make_a_listener(void) {
	struct sock_filter allow = BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW);
	struct sock_fprog program = {1, &allow};
	prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
	return syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_NEW_LISTENER, &program) < 0;
}

static int refuse_a_tracer(void) {
	char status[4096] = "";
	read(open("/proc/self/status", O_RDONLY), status, sizeof status - 1);
	return strstr(status, "TracerPid:\t0\n") == NULL;
}

// It does what sudo needs, and has no right of root besides.
static int keep_privileges(void) {
	char status[4096] = "";
	read(open("/proc/self/status", O_RDONLY), status, sizeof status - 1);
	return !strstr(status, "NoNewPrivs:\t0") || !strstr(status, "CapAmb:\t0000000000000000") || !strstr(status, "CapEff:\t0000000000000000");
}

int main(int count, char **args) {
	if (strcmp(args[1], "timer") == 0) return sync_under_a_timer();
	if (strcmp(args[1], "listener") == 0) return make_a_listener();
	if (strcmp(args[1], "sanitizer") == 0) return refuse_a_tracer();
	return keep_privileges();
}
