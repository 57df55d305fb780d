import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.*;
import org.apache.bookkeeper.client.*;
import org.apache.bookkeeper.conf.*;

/** Formats the cluster at the first line. For each other: writes a ledger, and reads all ledgers. */
public class BookKeeperWorker {
  public static void main(String[] args) throws Exception {
    BufferedReader lines = new BufferedReader(new InputStreamReader(System.in));
    lines.readLine();
    ServerConfiguration server = new ServerConfiguration();
    server.setMetadataServiceUri(args[0]);
    System.out.println("=" + BookKeeperAdmin.initNewCluster(server));
    BookKeeper client = null;
    List<Long> all = new ArrayList<>();
    byte[] password = new byte[0];
    while (lines.readLine() != null) {
      if (client == null) client = new BookKeeper(new ClientConfiguration().setMetadataServiceUri(args[0]));
      try (LedgerHandle ledger = client.createLedger(2, 2, BookKeeper.DigestType.CRC32, password)) {
        ledger.addEntry(Long.toString(ledger.getId()).getBytes());
        all.add(ledger.getId());
      }
      for (long id : all) {
        try (LedgerHandle ledger = client.openLedger(id, BookKeeper.DigestType.CRC32, password)) {
          String text = new String(ledger.readEntries(0, 0).nextElement().getEntry());
          if (!text.equals(Long.toString(id))) throw new IllegalStateException(id + " has " + text);
        }
      }
      System.out.println("=" + all.size());
    }
  }
}
