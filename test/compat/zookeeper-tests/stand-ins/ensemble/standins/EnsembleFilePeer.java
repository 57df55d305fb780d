package ensemble.standins;

import ensemble.tests.ServerProcess;
import java.io.File;
import java.io.IOException;
import org.apache.zookeeper.server.quorum.QuorumPeer;
import org.apache.zookeeper.server.quorum.QuorumPeerConfig.ConfigException;

/** A server of ours that runs from a file which a test has written. */
public final class EnsembleFilePeer extends QuorumPeer {
    private static final int EXIT_INVALID_CONFIGURATION = 2;

    private final ServerProcess process;

    public EnsembleFilePeer(File configuration) throws IOException {
        process = ServerProcess.start(configuration, Configuration.flags());
    }

    /** Returns when the process has ended. */
    public void runServer() throws ConfigException, IOException, InterruptedException {
        if (process.join() == EXIT_INVALID_CONFIGURATION) {
            throw new ConfigException(process.logTail());
        }
    }

    @Override
    public void shutdown() {
        process.stop();
    }
}
