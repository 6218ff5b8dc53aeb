using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Text;
using ActorCluster.Client;
using ActorCluster.Client.Wire;
using ActorCluster.Kv.Wire;
using ActorCluster.MultiNode.Tests.Faults;
using Google.Protobuf;

namespace ActorCluster.Benchmarks.Overload;

internal enum Outcome
{
    Acknowledged,
    Refused,

    /// <summary>Any other failure.</summary>
    Unknown,
}

internal enum Protocol
{
    /// <summary>Publishes over HTTP/1.1.</summary>
    Http,

    /// <summary>Puts on one connection to each node, as etcd's clients do.</summary>
    Grpc,

    /// <summary>Puts through one C# client.</summary>
    Client,
}

internal sealed record Response(Outcome Outcome, TimeSpan SentAt, TimeSpan At);

/// <summary>One space's writers.</summary>
internal sealed class Tenant(IReadOnlyList<FaultNode> nodes, IKeysClient keys, string space, int bytes, Protocol protocol) : IDisposable
{
    public const string Topic = "load";

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly GrpcClient[] _channels = [.. nodes.Select(node => new GrpcClient(node.Client))];
    private readonly byte[] _body = Encoding.UTF8.GetBytes($$"""{"data":"{{new string('x', bytes)}}"}""");

    /// <summary>How long a writer rests after a success. After a failure it rests for a second.</summary>
    public TimeSpan Pause { get; init; }

    public async Task<IReadOnlyCollection<Response>> RunAsync(int writers, TimeSpan duration, TimeSpan ramp = default)
    {
        ConcurrentQueue<Response> responses = [];
        var clock = Stopwatch.StartNew();
        await Task.WhenAll(Enumerable.Range(0, writers).Select(async writer =>
        {
            // Writers that all began in the same instant would offer far more than their number says.
            await Task.Delay(ramp * writer / writers);
            while (clock.Elapsed is var sentAt && sentAt < duration)
            {
                var outcome = await WriteAsync(writer);
                responses.Enqueue(new(outcome, sentAt, clock.Elapsed));
                await Task.Delay(outcome == Outcome.Acknowledged || clock.Elapsed > duration ? Pause : TimeSpan.FromSeconds(1));
            }
        }));
        return responses;
    }

    public void Dispose()
    {
        _http.Dispose();
        Array.ForEach(_channels, channel => channel.Dispose());
    }

    private Task<Outcome> WriteAsync(int writer) => protocol switch
    {
        Protocol.Http => PublishAsync(writer),
        Protocol.Grpc => PutAsync(writer),
        _ => PutThroughClientAsync(writer),
    };

    private async Task<Outcome> PutThroughClientAsync(int writer)
    {
        try
        {
            await keys.PutAsync($"k{writer % 12}", _body);
            return Outcome.Acknowledged;
        }
        catch (ActorClusterException failure)
        {
            return failure.Code == ErrorCodes.TooManyRequests ? Outcome.Refused : Outcome.Unknown;
        }
    }

    private async Task<Outcome> PutAsync(int writer)
    {
        var put = new PutRequest { Key = ByteString.CopyFromUtf8($"k{writer % 12}"), Value = UnsafeByteOperations.UnsafeWrap(_body) };
        try
        {
            await _channels[writer % nodes.Count]
                .CallAsync("/etcdserverpb.KV/Put", put, PutResponse.Parser, default, new GrpcMetadata((SpaceHeader.Name, space)));
            return Outcome.Acknowledged;
        }
        catch (GrpcException failure)
        {
            return failure.Code == GrpcStatusCode.ResourceExhausted ? Outcome.Refused : Outcome.Unknown;
        }
    }

    private async Task<Outcome> PublishAsync(int writer)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{nodes[writer % nodes.Count].Http}/v1/topics/{Topic}/events")
        {
            Content = new ByteArrayContent(_body),
            Headers = { { SpaceHeader.Name, space } },
        };
        try
        {
            using var response = await _http.SendAsync(request);
            return response.StatusCode switch
            {
                HttpStatusCode.Created => Outcome.Acknowledged,
                HttpStatusCode.TooManyRequests => Outcome.Refused,
                _ => Outcome.Unknown,
            };
        }
        catch (HttpRequestException)
        {
            return Outcome.Unknown;
        }
    }
}
