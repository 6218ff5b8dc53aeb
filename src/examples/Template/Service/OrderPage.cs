/// <summary>A page that shows an order's status as it changes, also through an outage.</summary>
public static class OrderPage
{
    public const string Html = """
        <!doctype html>
        <html lang="en">
        <meta charset="utf-8">
        <title>Your order</title>
        <h1 aria-live="polite">Your order</h1>
        <p role="status"></p>
        <script>
          const [heading, note] = document.querySelectorAll('h1, p');

          function follow(pauseMs) {
            const changes = new EventSource('changes');
            changes.onmessage = ({ data }) => {
              const { id, status } = JSON.parse(data);
              heading.textContent = `Order ${id} is ${status}`;
              note.textContent = '';
              pauseMs = 1000;
              if (status !== 'placed') changes.close();
            };

            // An EventSource stops for good at a status such as 503, so open a new one. Its first event is the present state.
            changes.onerror = () => {
              changes.close();
              note.textContent = 'The order cannot be read. Trying again…';
              setTimeout(follow, pauseMs * (0.5 + Math.random()), Math.min(2 * pauseMs, 10_000));
            };
          }

          follow(1000);
        </script>
        """;
}
