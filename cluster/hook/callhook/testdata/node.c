// The program runs one command for each byte of its input, and answers with that byte. It exits with 7 at the end of the input.
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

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

void *keep_writing(void *unused) {
	for (int fd = open("other", O_CREAT | O_WRONLY, 0600);; usleep(100)) pwrite(fd, "x", 1, 0);
}

// The first write fails, because the file is not open for it.
void fail_then_write(void) {
	write(open("state7", O_RDONLY), "a", 1);
	write(open("state7", O_WRONLY), "b", 1);
}

#define REPORT(call) (errno = 0, result = (call), fprintf(stderr, "%d/%d ", result > 0 && sizes ? result : 0, errno))

// It prints the size of each write, and the error of each call.
void each_call(void) {
	int result, sizes = 0, fd = 100;
	char byte;
	struct iovec parts[] = {{"ab", 2}, {"cdef", 4}};
	REPORT(open("state7", O_RDONLY));
	REPORT(open("new", O_CREAT | O_WRONLY, 0600));
	REPORT(unlink("missing"));
	REPORT(pread(fd, &byte, 1, 0));
	REPORT(fsync(fd));
	REPORT(ftruncate(fd, 3));
	sizes = 1;
	REPORT(writev(fd, parts, 2));
	REPORT(write(fd, "gh", 2));
	REPORT(rename("state7", "state8"));
	REPORT(rmdir("folder"));
}

int main(void) {
	pthread_t t;
	dup2(open("state7", O_RDWR | O_APPEND), 100);
	for (char c; read(0, &c, 1) == 1; write(1, &c, 1)) {
		if (c == 'f') files();
		if (c == 'r') rewrite();
		if (c == 'k') pthread_create(&t, 0, keep_writing, 0);
		if (c == 'w') fail_then_write();
		if (c == 'e') each_call();
	}
	_exit(7);
}
