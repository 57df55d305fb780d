/* The requests of default-codes.test.ts. */
#include <stdio.h>
#include <stdlib.h>
#include <zookeeper/zookeeper.h>

static char data[100000];

static void report(zhandle_t *zh, int code) {
  printf("%d\n", code);
  /* The text depends on the library's version, but there must be one. */
  if (zerror(code) == NULL || zoo_exists(zh, "/small", 0, NULL) != ZOK) exit(1);
}

int main(int argc, char **argv) {
  if (argc != 2) return 2;
  zhandle_t *zh = zookeeper_init(argv[1], NULL, 30000, NULL, NULL, 0);
  int length = sizeof data;
  zoo_op_t ops[2];
  zoo_op_result_t results[2];
  zoo_check_op_init(&ops[0], "/", -1);
  zoo_set_op_init(&ops[1], "/small", data, length, -1, NULL);
  report(zh, zoo_set(zh, "/small", data, length, -1));
  report(zh, zoo_multi(zh, 2, ops, results));
  report(zh, zoo_get(zh, "/throttled", 0, data, &length, NULL));
  return zookeeper_close(zh);
}
