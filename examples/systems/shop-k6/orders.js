import { sleep } from "k6";
import http from "k6/http";

export const options = {
  vus: 4,
  duration: "3s",
  thresholds: { http_req_failed: ["rate<0.01"] },
};

export default function () {
  http.put(`http://${__ENV.TARGET}/orders/${crypto.randomUUID()}`, JSON.stringify({ amount: 5 }), { timeout: "5s" });
  sleep(0.02);
}
