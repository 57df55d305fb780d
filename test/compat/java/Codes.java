import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooKeeper;

/** The requests of default-codes.test.ts, first synchronous and then with callbacks. */
public final class Codes {
    private Codes() {}

    public static void main(String[] args) throws Exception {
        ZooKeeper zk = new ZooKeeper(args[0], 30000, event -> {});
        byte[] data = new byte[100_000];
        List<Op> ops = List.of(Op.check("/", -1), Op.setData("/small", data, -1));
        report(zk, () -> zk.setData("/small", data, -1));
        report(zk, () -> zk.multi(ops));
        report(zk, () -> zk.getData("/throttled", false, null));

        BlockingQueue<Integer> codes = new LinkedBlockingQueue<>();
        zk.setData("/small", data, -1, (code, path, context, stat) -> codes.add(code), null);
        report(zk, codes::take);
        zk.multi(ops, (code, path, context, results) -> codes.add(code), null);
        report(zk, codes::take);
        zk.getData("/throttled", false, (code, path, context, value, stat) -> codes.add(code), null);
        report(zk, codes::take);
        zk.close();
    }

    private static void report(ZooKeeper zk, Callable<?> request) throws Exception {
        try {
            System.out.println(request.call());
        } catch (Exception error) {
            System.out.println(error.getClass().getSimpleName());
        }
        zk.getData("/small", false, null);
    }
}
