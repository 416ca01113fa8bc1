import static java.nio.charset.StandardCharsets.UTF_8;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.JRaftUtils;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.RaftGroupService;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.closure.ReadIndexClosure;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.error.RaftException;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotWriter;
import com.alipay.sofa.jraft.util.Utils;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * A key-value server on SOFAJRaft. Writes go through the log, and each node serves reads through readIndex.
 *
 * <p>A request is a line of fields with tabs between them. Its reply is "ok", "refused" or "unknown", a tab, and a text.
 * An empty field stands for no value.
 */
public final class Store extends StateMachineAdapter {
    private static final int CLIENT_PORT = 8000;
    private static final int READ_SECONDS = 2;
    private static final int NO_TIME_LIMIT = -1;
    private static final String SNAPSHOT_FILE = "values";

    private final Map<String, String> values = new TreeMap<>();
    private Node node;

    /** Takes the data directory, this node's address, the founders' addresses, and the seconds between snapshots. */
    public static void main(String[] arguments) {
        try (var listener = new ServerSocket(CLIENT_PORT)) {
            var store = new Store();
            store.start(new File(arguments[0]), arguments[1], arguments[2], Integer.parseInt(arguments[3]));
            while (true) {
                Socket socket = listener.accept();
                new Thread(() -> store.serve(socket)).start();
            }
        } catch (IOException | RuntimeException error) {
            exit(error);
        }
    }

    private static void exit(Throwable error) {
        error.printStackTrace();
        System.err.println("fatal: " + error);
        Runtime.getRuntime().halt(1);
    }

    private void start(File data, String address, String founders, int snapshotSeconds) throws IOException {
        // The library would create these directories, but would not sync their names.
        for (String name : List.of("log", "meta", "snapshots")) {
            Files.createDirectories(data.toPath().resolve(name));
        }
        Utils.fsync(data);
        Utils.fsync(data.getAbsoluteFile().getParentFile());

        var options = new NodeOptions();
        options.setFsm(this);
        options.setInitialConf(JRaftUtils.getConfiguration(founders));
        options.setLogUri(data + "/log");
        options.setRaftMetaUri(data + "/meta");
        options.setSnapshotUri(data + "/snapshots");
        options.setSnapshotIntervalSecs(snapshotSeconds);
        // By default, the library syncs neither the vote nor the metadata of a snapshot.
        options.getRaftOptions().setSyncMeta(true);
        // A timer that is not shared wakes its thread each millisecond, which is slow to simulate.
        options.setSharedElectionTimer(true);
        options.setSharedVoteTimer(true);
        options.setSharedStepDownTimer(true);
        options.setSharedSnapshotTimer(true);
        node = new RaftGroupService("store", JRaftUtils.getPeerId(address), options).start();
    }

    private void serve(Socket socket) {
        try (socket) {
            var input = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
            // `readLine` would also return a request that a broken connection has cut short.
            var request = new StringBuilder();
            for (int next = input.read(); next >= 0; next = input.read()) {
                if (next == '\n') {
                    socket.getOutputStream().write((answer(request.toString()) + "\r\n").getBytes(UTF_8));
                    request.setLength(0);
                } else {
                    request.append((char) next);
                }
            }
        } catch (IOException error) {
            // The client has gone.
        }
    }

    private String answer(String request) {
        String[] fields = request.split("\t", -1);
        var reply = new Reply();
        switch (fields[0] + "/" + (fields.length - 1)) {
            case "put/2", "swap/3" -> write(request, reply);
            case "get/1" -> read(fields[1], reply);
            case "state/0" -> reply.succeed(Integer.toHexString(lines().hashCode()));
            case "leader/0" -> reply.succeed(Boolean.toString(node.isLeader()));
            case "snapshot/0" -> node.snapshot(reply);
            case "transfer/0" -> reply.run(node.transferLeadershipTo(PeerId.ANY_PEER));
            default -> reply.refuse("malformed request");
        }
        return reply.join();
    }

    private void write(String request, Reply reply) {
        // The status EPERM is no refusal: a leader that steps down also gives it for entries in its log.
        if (node.isLeader()) {
            node.apply(new Task(ByteBuffer.wrap(request.getBytes(UTF_8)), reply));
        } else {
            reply.refuse("not the leader");
        }
    }

    private void read(String key, Reply reply) {
        // The library's own time limit would also wake a thread each millisecond.
        reply.completeOnTimeout("unknown\ttimed out", READ_SECONDS, TimeUnit.SECONDS);
        node.readIndex(new byte[0], new ReadIndexClosure(NO_TIME_LIMIT) {
            @Override
            public void run(Status status, long index, byte[] context) {
                if (status.isOk()) {
                    reply.succeed(get(key));
                } else {
                    reply.run(status);
                }
            }
        });
    }

    private synchronized String get(String key) {
        return values.getOrDefault(key, "");
    }

    private synchronized List<String> lines() {
        return values.entrySet().stream().map(entry -> entry.getKey() + "\t" + entry.getValue()).toList();
    }

    /** Applies "put KEY VALUE" or "swap KEY VALUE EXPECTED". A swap returns the value that it found. */
    private synchronized String apply(String[] fields) {
        boolean isSwap = fields[0].equals("swap");
        String found = get(fields[1]);
        if (!isSwap || found.equals(fields[3])) {
            values.compute(fields[1], (key, old) -> fields[2].isEmpty() ? null : fields[2]);
        }
        return isSwap ? found : "";
    }

    @Override
    public void onApply(Iterator entries) {
        for (; entries.hasNext(); entries.next()) {
            // The library still needs the buffer's position, to send the entry to followers.
            String result = apply(UTF_8.decode(entries.getData().duplicate()).toString().split("\t", -1));
            if (entries.done() instanceof Reply reply) {
                reply.succeed(result);
            }
        }
    }

    @Override
    public void onSnapshotSave(SnapshotWriter writer, Closure done) {
        try {
            Utils.fsync(Files.write(Path.of(writer.getPath(), SNAPSHOT_FILE), lines()).toFile());
            writer.addFile(SNAPSHOT_FILE);
            done.run(Status.OK());
        } catch (IOException error) {
            done.run(new Status(RaftError.EIO, "cannot save the snapshot: %s", error));
        }
    }

    @Override
    public synchronized boolean onSnapshotLoad(SnapshotReader reader) {
        try {
            List<String> lines = Files.readAllLines(Path.of(reader.getPath(), SNAPSHOT_FILE));
            values.clear();
            for (String line : lines) {
                String[] fields = line.split("\t");
                values.put(fields[0], fields[1]);
            }
            return true;
        } catch (IOException error) {
            error.printStackTrace();
            return false;
        }
    }

    /** Exits, because the library stops the node after an error until it is restarted. */
    @Override
    public void onError(RaftException error) {
        exit(error);
    }

    /** The line that answers a request. */
    private static final class Reply extends CompletableFuture<String> implements Closure {
        void succeed(String text) {
            complete("ok\t" + text);
        }

        void refuse(String reason) {
            complete("refused\t" + reason);
        }

        @Override
        public void run(Status status) {
            complete(status.isOk() ? "ok\t" : "unknown\t" + status);
        }
    }
}
