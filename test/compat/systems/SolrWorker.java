import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.TimeUnit;
import org.apache.solr.client.solrj.*;
import org.apache.solr.client.solrj.impl.*;
import org.apache.solr.client.solrj.request.CollectionAdminRequest;
import org.apache.solr.common.SolrInputDocument;
import org.apache.solr.embedded.*;

/** Runs two Solr nodes. For each empty line: adds a document, and counts all at both replicas. */
public class SolrWorker {
  public static void main(String[] args) throws Exception {
    List<JettySolrRunner> nodes = List.of(start("one"), start("two"));
    Path config = Files.createDirectory(Path.of("config"));
    Files.writeString(config.resolve("solrconfig.xml"), "<config><luceneMatchVersion>9.0</luceneMatchVersion>"
        + "<schemaFactory class='ClassicIndexSchemaFactory'/><updateHandler><updateLog/></updateHandler>"
        + "<requestHandler name='/select' class='solr.SearchHandler'/></config>");
    Files.writeString(config.resolve("schema.xml"), "<schema name='books' version='1.7'>"
        + "<fieldType name='text' class='solr.StrField'/><fieldType name='long' class='solr.LongPointField'/>"
        + "<field name='id' type='text'/><field name='_version_' type='long' docValues='true'/>"
        + "<uniqueKey>id</uniqueKey></schema>");
    nodes.get(0).getCoreContainer().getConfigSetService().uploadConfig("books", config.toAbsolutePath(), true);
    SolrClient client = new Http2SolrClient.Builder(nodes.get(0).getBaseUrl().toString()).build();
    CollectionAdminRequest.createCollection("books", "books", 1, 2).process(client);
    BufferedReader lines = new BufferedReader(new InputStreamReader(System.in));
    int count = 0;
    for (String line; (line = lines.readLine()) != null; ) {
      if (line.equals("address")) {
        System.out.println("=" + nodes.get(0).getBaseUrl());
        continue;
      }
      if (line.startsWith("password ")) {
        System.setProperty("zkDigestPassword", line.split(" ")[1]);
        for (JettySolrRunner node : nodes) restart(node);
      }
      if (line.equals("create")) CollectionAdminRequest.createCollection("more", "books", 2, 1).process(client);
      client.add("books", new SolrInputDocument("id", "book-" + count++));
      client.commit("books");
      for (JettySolrRunner node : nodes) {
        try (SolrClient own = new HttpSolrClient.Builder(node.getBaseUrl().toString()).build()) {
          long found = own.query("books", new SolrQuery("*:*").setParam("distrib", false)).getResults().getNumFound();
          if (found != count) throw new IllegalStateException(found + " of " + count + " documents");
        }
      }
      System.out.println("=" + count);
    }
  }

  static void restart(JettySolrRunner node) throws Exception {
    node.stop();
    node.start();
    node.getCoreContainer().getZkController().getZkStateReader().waitForState("books", 180, TimeUnit.SECONDS,
        (live, books) -> books.getReplicas().stream().allMatch(replica -> replica.isActive(live)));
  }

  static JettySolrRunner start(String name) throws Exception {
    Path home = Files.createDirectory(Path.of(name)).toAbsolutePath();
    StringBuilder access = new StringBuilder();
    for (String key : List.of("zkACLProvider", "zkCredentialsProvider", "zkCredentialsInjector")) {
      if (System.getProperty(key) != null) access.append("<str name='" + key + "'>${" + key + "}</str>");
    }
    Files.writeString(home.resolve("solr.xml"), "<solr><solrcloud><str name='host'>127.0.0.1</str>"
        + "<int name='hostPort'>${hostPort:8983}</int><str name='hostContext'>solr</str>" + access
        + "<str name='zkHost'>${zkHost}</str><int name='zkClientTimeout'>30000</int></solrcloud></solr>");
    JettySolrRunner node = new JettySolrRunner(home.toString(), new Properties(), JettyConfig.builder().build());
    node.start();
    return node;
  }
}
