import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

// In a Maven project, run it with: chaosctl up --system redis.yaml -- mvn --offline test
class PowerCutTest {
    static HttpResponse<String> chaos(String method, String path, String body) throws Exception {
        var request = HttpRequest.newBuilder(URI.create(System.getenv("CHAOS_URL") + path))
                .method(method, HttpRequest.BodyPublishers.ofString(body));
        var response = HttpClient.newHttpClient().send(request.build(), HttpResponse.BodyHandlers.ofString());
        assertEquals(200, response.statusCode(), response.body());
        return response;
    }

    static AutoCloseable fault(String text) throws Exception {
        var path = chaos("POST", "/faults", text).headers().firstValue("Location").orElseThrow();
        return () -> chaos("DELETE", "/" + path, "");
    }

    static String redis(String words) throws Exception {
        var command = "redis-cli -u redis://" + System.getenv("CHAOS_DB_ADDRESS") + " " + words;
        return new String(new ProcessBuilder(command.split(" ")).start().getInputStream().readAllBytes()).trim();
    }

    // This heals the faults that a failed test has left, and waits for the nodes.
    @AfterEach
    void healAll() throws Exception {
        chaos("DELETE", "/faults", "");
    }

    @Test
    void writeSurvivesAPowerCut() throws Exception {
        redis("SET order paid");
        try (var cut = fault("power_cut(node=db)")) {
            assertEquals("", redis("PING"));
        }
        assertEquals("paid", redis("GET order"));
    }
}
