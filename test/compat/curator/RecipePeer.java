import java.io.*;
import java.util.*;
import java.util.concurrent.*;
import org.apache.curator.framework.*;
import org.apache.curator.framework.recipes.atomic.*;
import org.apache.curator.framework.recipes.barriers.*;
import org.apache.curator.framework.recipes.leader.*;
import org.apache.curator.framework.recipes.locks.*;
import org.apache.curator.framework.recipes.nodes.GroupMember;
import org.apache.curator.framework.recipes.queue.*;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.retry.RetryForever;
import org.apache.curator.x.discovery.*;

/** Uses Curator's recipes on command. `support/recipe-peer.ts` describes the lines. */
public class RecipePeer {
  static CuratorFramework client;
  static final RetryForever RETRY = new RetryForever(10);
  static final Map<String, AutoCloseable> held = new ConcurrentHashMap<>();
  static final Map<String, List<String>> consumed = new ConcurrentHashMap<>();
  static final List<ConnectionState> states = new CopyOnWriteArrayList<>();

  public static void main(String[] args) throws Exception {
    int timeoutMs = Integer.parseInt(args[1]);
    client = CuratorFrameworkFactory.newClient(args[0], timeoutMs, timeoutMs, RETRY);
    client.getConnectionStateListenable().addListener((c, state) -> states.add(state));
    client.start();
    // Curator's locks belong to a thread, so each path has one.
    Map<String, ExecutorService> threads = new HashMap<>();
    new BufferedReader(new InputStreamReader(System.in)).lines().forEach(line -> {
      String[] words = line.split(" ");
      threads.computeIfAbsent(words[0], path -> Executors.newSingleThreadExecutor()).execute(() -> {
        try {
          System.out.println(words[0] + " ok " + run(words[0], words[1], words));
        } catch (Exception error) {
          System.out.println(words[0] + " failed " + error);
        }
      });
    });
    System.exit(0);
  }

  static Object run(String path, String verb, String[] words) throws Exception {
    switch (verb) {
      case "acquire" -> { return acquire(path, words[2]); }
      case "states" -> { return states; }
      case "servers" -> { return client.getZookeeperClient().getCurrentConnectionString(); }
      case "leads" -> {
        var latch = (LeaderLatch) held.get(path);
        return latch.hasLeadership() ? latch.getOurPath() : "no";
      }
      case "release" -> held.remove(path).close();
      case "put" -> put(path, words[2], words[3], Integer.parseInt(words[4]));
      case "poll" -> { return new String(new SimpleDistributedQueue(client, path).take()); }
      case "consume" -> {
        consumed.put(path, new CopyOnWriteArrayList<>());
        queue(path, consumed.get(path)::add).buildQueue().start();
      }
      case "consumed" -> { return String.join(",", consumed.get(path)); }
      case "claim" -> {
        var message = new CompletableFuture<String>();
        queue(path, text -> {
          message.complete(text);
          Thread.sleep(Long.MAX_VALUE);
        }).buildQueue().start();
        return message.get();
      }
      case "finish" -> {
        var begun = new CountDownLatch(Integer.parseInt(words[2]) + 1);
        queue(path, text -> {
          begun.countDown();
          if (begun.getCount() == 0) Thread.sleep(Long.MAX_VALUE);
        }).buildQueue().start();
        begun.await();
      }
      case "add" -> {
        return words[2].equals("int64")
            ? new DistributedAtomicLong(client, path, RETRY).increment().postValue()
            : new DistributedAtomicInteger(client, path, RETRY).increment().postValue();
      }
      case "set-barrier" -> new DistributedBarrier(client, path).setBarrier();
      case "pass-barrier" -> new DistributedBarrier(client, path).waitOnBarrier();
      case "enter" -> {
        var barrier = new DistributedDoubleBarrier(client, path, 2);
        barrier.enter();
        held.put(path, barrier::leave);
      }
      case "join" -> {
        var member = new GroupMember(client, path, "other");
        member.start();
        while (member.getCurrentMembers().size() < 2) Thread.sleep(10);
        return String.join(",", new TreeSet<>(member.getCurrentMembers().keySet()));
      }
      case "discover" -> {
        var own = ServiceInstance.<String>builder().name("api").id("other").address("b").port(2);
        var discovery = ServiceDiscoveryBuilder.builder(String.class).client(client).basePath(path).build();
        discovery.registerService(own.payload("green").build());
        var found = discovery.queryForInstance("api", "ours");
        return found.getAddress() + "," + found.getPort() + "," + found.getPayload();
      }
      default -> throw new IllegalArgumentException(verb);
    }
    return "";
  }

  /** Returns the holder's node. */
  static String acquire(String path, String kind) throws Exception {
    switch (kind) {
      case "lock" -> {
        var lock = new InterProcessMutex(client, path) {
          String node() { return getLockPath(); }
        };
        hold(path, lock);
        return lock.node();
      }
      case "read" -> { return hold(path, new InterProcessReadWriteLock(client, path).readLock()).getLockPath(); }
      case "write" -> { return hold(path, new InterProcessReadWriteLock(client, path).writeLock()).getLockPath(); }
      case "semaphore" -> {
        Lease lease = new InterProcessSemaphoreV2(client, path, 2).acquire();
        held.put(path, lease);
        return path + "/leases/" + lease.getNodeName();
      }
      case "election" -> {
        var latch = new LeaderLatch(client, path);
        latch.start();
        latch.await();
        held.put(path, latch);
        return latch.getOurPath();
      }
      default -> throw new IllegalArgumentException(kind);
    }
  }

  static <T extends InterProcessLock> T hold(String path, T lock) throws Exception {
    lock.acquire();
    held.put(path, lock::release);
    return lock;
  }

  static void put(String path, String kind, String text, int rank) throws Exception {
    var builder = queue(path, null).putInBackground(false);
    switch (kind) {
      case "simple" -> new SimpleDistributedQueue(client, path).offer(text.getBytes());
      case "priority" -> started(builder.buildPriorityQueue(0)).put(text, rank);
      case "delay" -> started(builder.buildDelayQueue()).put(text, System.currentTimeMillis() + rank);
      default -> started(builder.buildQueue()).put(text);
    }
  }

  static <T extends QueueBase<String>> T started(T queue) throws Exception {
    queue.start();
    return queue;
  }

  interface Consumer extends QueueConsumer<String> {
    default void stateChanged(CuratorFramework client, ConnectionState state) {}
  }

  static QueueBuilder<String> queue(String path, Consumer consumer) {
    var texts = new QueueSerializer<String>() {
      public byte[] serialize(String text) { return text.getBytes(); }
      public String deserialize(byte[] bytes) { return new String(bytes); }
    };
    return QueueBuilder.builder(client, consumer, texts, path).lockPath(path + "-claims");
  }
}
