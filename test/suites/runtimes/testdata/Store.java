// A store with a file for each key: Store HOST PORT careful|careless.

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.concurrent.Executors;

public record Store(boolean isCareful) {
    void sync(Path path) throws IOException {
        if (isCareful) {
            try (var file = FileChannel.open(path)) {
                file.force(true);
            }
        }
    }

    void handle(HttpExchange exchange) throws IOException {
        var key = Path.of("." + exchange.getRequestURI().getPath());
        if (exchange.getRequestMethod().equals("PUT")) {
            var temporary = Files.write(Path.of(key + ".tmp"), exchange.getRequestBody().readAllBytes());
            sync(temporary);
            Files.move(temporary, key, StandardCopyOption.ATOMIC_MOVE);
            sync(Path.of("."));
            exchange.sendResponseHeaders(200, -1);
        } else if (Files.isRegularFile(key)) {
            exchange.sendResponseHeaders(200, 0);
            Files.copy(key, exchange.getResponseBody());
        } else {
            exchange.sendResponseHeaders(404, -1);
        }
        exchange.close();
    }

    public static void main(String[] args) throws IOException {
        var server = HttpServer.create(new InetSocketAddress(args[0], Integer.parseInt(args[1])), 128);
        server.createContext("/", new Store(args[2].equals("careful"))::handle);
        server.setExecutor(Executors.newFixedThreadPool(4));
        server.start();
    }
}
