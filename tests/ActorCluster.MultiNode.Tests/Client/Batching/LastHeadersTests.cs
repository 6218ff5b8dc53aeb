using ActorCluster.Client.Wire.Batching;
using Google.Protobuf;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Client.Batching;

public sealed class LastHeadersTests
{
    [Fact]
    public void Each_response_gets_its_own_headers_although_repeated_ones_are_not_sent()
    {
        string[] success = ["grpc-status", "0"];
        string[] refusal = ["grpc-status", "7"];
        var atNode = new LastHeaders();
        var atClient = new LastHeaders();
        List<int> sent = [];

        foreach (var headers in new[] { [], success, success, success, refusal, success, [], [], success })
        {
            var response = new CallResponse { Headers = { headers } };
            atNode.OmitIfRepeated(response);
            var received = CallResponse.Parser.ParseFrom(response.ToByteArray());
            sent.Add(received.Headers.Count);
            atClient.Restore(received);

            Assert.Equal(headers, received.Headers);
        }

        Assert.Equal([0, 2, 0, 0, 2, 2, 0, 0, 2], sent);
    }
}
