using System.Net;

namespace ActorCluster.MultiNode.Tests.Faults.Accounts.Decisions;

/// <summary>An instance's way to the test's node. It denies some loads, and loses the responses of some writes.</summary>
internal sealed class FlakyTransport(HttpMessageHandler node, int seed) : DelegatingHandler(node)
{
    private readonly Random _random = new(seed);

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var method = request.RequestUri!.Segments[^1];
        if (method == "ReadStreams" && OneIn(25))
        {
            return new(HttpStatusCode.Forbidden);
        }

        var response = await base.SendAsync(request, cancellationToken);
        if (method is "Commit" or "Publish" && OneIn(10))
        {
            await response.Content.LoadIntoBufferAsync(cancellationToken);
            response.Dispose();
            throw new IOException("the response is lost");
        }

        return response;
    }

    private bool OneIn(int count)
    {
        lock (_random)
        {
            return _random.Next(count) == 0;
        }
    }
}
