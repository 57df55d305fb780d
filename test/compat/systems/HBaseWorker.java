import java.io.BufferedReader;
import java.io.InputStreamReader;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.hbase.*;
import org.apache.hadoop.hbase.client.*;

/** Runs a master and a region server. For each empty line: connects, adds a row, and counts all. */
public class HBaseWorker {
  static final byte[] FAMILY = "f".getBytes();

  public static void main(String[] args) throws Exception {
    Configuration settings = HBaseConfiguration.create();
    settings.set("hbase.zookeeper.quorum", args[0]);
    settings.set("hbase.tmp.dir", args[1] + "/hbase");
    settings.set("hbase.rootdir", "file://" + args[1] + "/hbase/root");
    settings.set("hbase.unsafe.stream.capability.enforce", "false");
    settings.set("hbase.wal.provider", "filesystem");
    settings.set("hbase.master.hostname", "localhost");
    settings.set("hbase.unsafe.regionserver.hostname", "localhost");
    for (String role : new String[] {"master", "regionserver"}) {
      settings.set("hbase." + role + ".ipc.address", "127.0.0.1");
      settings.set("hbase." + role + ".port", "0");
      settings.set("hbase." + role + ".info.port", "-1");
    }
    LocalHBaseCluster cluster = new LocalHBaseCluster(settings, 1, 1);
    cluster.startup();
    BufferedReader lines = new BufferedReader(new InputStreamReader(System.in));
    int count = 0;
    for (String line; (line = lines.readLine()) != null; ) {
      if (line.equals("timeout")) {
        var session = cluster.getActiveMaster().getZooKeeper().getRecoverableZooKeeper().getZooKeeper();
        System.out.println("=" + session.getSessionTimeout());
        continue;
      }
      // A new connection asks the ensemble where the regions are.
      try (Connection connection = ConnectionFactory.createConnection(settings)) {
        if (count == 0 || line.equals("create")) {
          connection.getAdmin().createTable(TableDescriptorBuilder.newBuilder(TableName.valueOf("t" + count))
              .setColumnFamily(ColumnFamilyDescriptorBuilder.of(FAMILY)).build());
        }
        Table table = connection.getTable(TableName.valueOf("t0"));
        table.put(new Put(("row-" + count++).getBytes()).addColumn(FAMILY, FAMILY, FAMILY));
        int found = table.getScanner(FAMILY).next(count + 1).length;
        if (found != count) throw new IllegalStateException(found + " of " + count + " rows");
      }
      System.out.println("=" + count);
    }
  }
}
