using System.Text.Json.Nodes;
using ActorCluster.Client.Commits;
using ActorCluster.Client.Topics.Publishing;

namespace ActorCluster.Client.Testing;

/// <summary>Takes the place of a consumer group: it accepts every settlement, and reports it to a test.</summary>
internal sealed class SettlementRecorder(Action<EventSettlement>? settled) : HttpMessageHandler
{
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (request.RequestUri!.AbsolutePath is Wire.TopicMethods.Acknowledge or CommitCall.Method)
        {
            settled?.Invoke(new EventSettlement(EventSettlementKind.Acknowledged));
            var frame = Wire.GrpcClient.Frame(new Wire.Topics.AcknowledgeResponse()); // An empty message fits both methods.
            return new HttpResponseMessage { Content = new ByteArrayContent(frame), Headers = { { "grpc-status", "0" } } };
        }

        var body = JsonNode.Parse(await request.Content!.ReadAsStringAsync(cancellationToken).ConfigureAwait(false))!;
        var kind = request.RequestUri.Segments[^1] switch
        {
            "ack" => EventSettlementKind.Acknowledged,
            "refuse" => EventSettlementKind.Refused,
            "dead-letter" => EventSettlementKind.DeadLettered,
            "extend" => EventSettlementKind.Extended,
            var other => throw new NotSupportedException($"'{other}' is not a call of a single event"),
        };
        TimeSpan? delay = (long?)body["delayMs"] is { } delayMs ? TimeSpan.FromMilliseconds(delayMs) : null;
        settled?.Invoke(new EventSettlement(kind, (string?)body["reason"], delay));
        return new HttpResponseMessage { Content = new StringContent("""{"position":0,"notHeld":[]}""") };
    }
}
