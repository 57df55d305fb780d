import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.Network;
import org.testcontainers.containers.wait.strategy.Wait;

/** Runs the Testcontainers section of docs/operate/image.md. compose.test.ts inserts its example. */
public class ManualExample {
  public static void main(String[] arguments) throws Exception {
    // EXAMPLE
    System.out.println("> the example's server stores: " + writeAndRead(servers));
    zookeeper.stop();
    waitForQuorum(zookeeper.getDockerImageName());
  }

  static void waitForQuorum(String image) throws Exception {
    try (Network network = Network.newNetwork();
        GenericContainer<?> first = member(image, network, 1);
        GenericContainer<?> second = member(image, network, 2)) {
      CompletableFuture<Void> started = CompletableFuture.runAsync(first::start);
      while (!started.isDone() && checksWithoutQuorum(first) < 3) Thread.sleep(500);
      if (started.isCompletedExceptionally()) started.join();
      boolean hasLine = first.getLogs().contains("binding to port");
      System.out.println("> without a quorum, the log line appears: " + hasLine);
      System.out.println("> without a quorum, forHealthcheck returns: " + started.isDone());
      second.start();
      started.get(60, TimeUnit.SECONDS);
      String servers = first.getHost() + ":" + first.getMappedPort(2181);
      System.out.println("> after forHealthcheck, the member stores: " + writeAndRead(servers));
    }
  }

  static GenericContainer<?> member(String image, Network network, int id) {
    return new GenericContainer<>(image)
        .withNetwork(network)
        .withNetworkAliases("zk" + id)
        .withEnv("ZOO_MY_ID", String.valueOf(id))
        .withEnv("ZOO_SERVERS", "server.1=zk1:2888:3888;2181 server.2=zk2:2888:3888;2181")
        .withExposedPorts(2181)
        .waitingFor(Wait.forHealthcheck());
  }

  static long checksWithoutQuorum(GenericContainer<?> member) {
    if (member.getContainerId() == null) return 0;
    var health = member.getCurrentContainerInfo().getState().getHealth();
    if (health == null || health.getLog() == null) return 0;
    return health.getLog().stream().filter(one -> one.getOutput().contains("not serving")).count();
  }

  /** Does not retry, so it fails if the wait strategy returned before the server could serve. */
  static String writeAndRead(String servers) throws Exception {
    try (ZooKeeper client = new ZooKeeper(servers, 30_000, event -> {})) {
      byte[] data = "hello".getBytes();
      client.create("/greeting", data, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
      return new String(client.getData("/greeting", false, null));
    }
  }
}
