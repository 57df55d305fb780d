/*
 * Logs in to the server at argv[1] with the tickets of kinit. Creates a node that only its creator
 * may use, and prints the identity in its ACL, or else the error.
 */
#include <stdio.h>
#include <unistd.h>
#include <zookeeper.h>

enum { TIMEOUT_MS = 40000, POLL_MS = 10 };

int main(int argc, char **argv) {
  if (argc != 2 || sasl_client_init(NULL) != SASL_OK) return 2;
  zoo_sasl_params_t sasl = {
      .service = "zookeeper",
      .mechlist = "GSSAPI",
      /* The server must take the name from the ticket, and ignore this one. */
      .callbacks = zoo_sasl_make_basic_callbacks("root", NULL, NULL),
  };
  zhandle_t *zh = zookeeper_init_sasl(argv[1], NULL, TIMEOUT_MS, NULL, NULL, 0, NULL, &sasl);
  if (zh == NULL) return 2;
  for (int ms = 0; ms < TIMEOUT_MS; ms += POLL_MS) {
    if (zoo_state(zh) == ZOO_CONNECTED_STATE || is_unrecoverable(zh)) break;
    usleep(POLL_MS * 1000);
  }

  struct ACL_vector acl;
  int code = zoo_create(zh, "/c", "", 0, &ZOO_CREATOR_ALL_ACL, ZOO_EPHEMERAL, NULL, 0);
  if (code == ZOK) code = zoo_get_acl(zh, "/c", &acl, NULL);
  if (code == ZOK) printf("%s:%s\n", acl.data[0].id.scheme, acl.data[0].id.id);
  else printf("failed: %s\n", zerror(code));
  zookeeper_close(zh);
  return 0;
}
