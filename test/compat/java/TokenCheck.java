import java.nio.charset.StandardCharsets;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;

/**
 * The Apache client with tokens. It connects to args[0], adds the tokens args[1…] one by one, and
 * prints after each who it is for the server, or the error.
 */
public final class TokenCheck {
    private TokenCheck() {}

    public static void main(String[] args) throws Exception {
        ZooKeeper zk = new ZooKeeper(args[0], 30_000, event -> {});
        for (int i = 1; i < args.length; i++) {
            zk.addAuthInfo("jwt", args[i].getBytes(StandardCharsets.UTF_8));
            System.out.println(describe(zk));
        }
        System.exit(0);
    }

    private static String describe(ZooKeeper zk) throws InterruptedException {
        for (int attempt = 0; attempt < 20; attempt++) {
            try {
                zk.exists("/", false);
                return "who " + zk.whoAmI().get(1).getUser();
            } catch (KeeperException e) {
                if (e.code() != KeeperException.Code.CONNECTIONLOSS) return "error " + e.code();
            }
        }
        return "not connected";
    }
}
