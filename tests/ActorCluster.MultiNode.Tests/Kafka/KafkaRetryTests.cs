using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using ActorCluster.Core.Kafka;
using ActorCluster.Kafka.Apis;
using ActorCluster.Kafka.Protocol;
using ActorCluster.Server.Nodes;
using Confluent.Kafka;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Kafka;

/// <summary>Confluent.Kafka behind a proxy, which turns the result of the first batch into a timeout once the second is sent.</summary>
[Long]
public sealed class KafkaRetryTests : IAsyncLifetime
{
    private readonly TcpListener _proxy = new(IPAddress.Loopback, FreePorts.Take(1)[0]);
    private readonly CancellationTokenSource _ended = new();
    private readonly TaskCompletionSource _secondSent = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentQueue<long> _offsets = [];
    private readonly ConcurrentQueue<Task> _tasks = [];
    private KafkaNode _node = null!;
    private int _batches;

    public Task InitializeAsync()
    {
        _node = new() { Settings = $"actorcluster.members.n1.kafka-advertised = \"{_proxy.LocalEndpoint}\"" };
        _proxy.Start();
        _tasks.Enqueue(AcceptAsync());
        return _node.InitializeAsync();
    }

    public async Task DisposeAsync()
    {
        await _ended.CancelAsync();
        await Task.WhenAll(_tasks).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _proxy.Dispose();
        await _node.DisposeAsync();
    }

    [Fact]
    public async Task The_client_reports_a_batch_that_timed_out_as_stored_without_an_offset_when_the_next_one_succeeds()
    {
        var topic = await _node.CreateAsync();
        using var producer = _node.Producer("enable.idempotence=true,batch.num.messages=1");

        var reports = await Task.WhenAll("ab".Select(key => producer.ProduceAsync(topic, new() { Key = [(byte)key] })));

        Assert.Equal([Offset.Unset, 1], reports.Select(each => each.Offset));
        Assert.Equal([0, 1], _offsets);
        Assert.Equal(["a", "b"], await _node.Own.Topics.ReadAsync(topic).Select(each => each.Key).ToListAsync());
    }

    private async Task AcceptAsync()
    {
        while (true)
        {
            _tasks.Enqueue(RelayAsync(await _proxy.AcceptTcpClientAsync(_ended.Token)));
        }
    }

    private async Task RelayAsync(TcpClient accepted)
    {
        using var client = accepted;
        using var server = new TcpClient();
        await server.ConnectAsync(IPEndPoint.Parse(_node.Address));
        ConcurrentQueue<RequestHeader> requests = [];
        await Task.WhenAll(CopyAsync(client, server, NoteAsync), CopyAsync(server, client, RespondAsync));

        Task<byte[]> NoteAsync(byte[] frame)
        {
            var header = (RequestHeader)Layout.Read(typeof(RequestHeader), new(frame.AsMemory(sizeof(int))), 0);
            requests.Enqueue(header);
            if (ApiTable.Produce.Has(header) && Interlocked.Increment(ref _batches) == 2)
            {
                _secondSent.SetResult();
            }

            return Task.FromResult(frame);
        }

        async Task<byte[]> RespondAsync(byte[] frame) =>
            requests.TryDequeue(out var header) && ApiTable.Produce.Has(header) ? await FailFirstAsync(header, frame) : frame;
    }

    private async Task<byte[]> FailFirstAsync(RequestHeader header, byte[] frame)
    {
        var reader = new FrameReader(frame.AsMemory(2 * sizeof(int))) { IsFlexible = ApiTable.IsFlexible(header) };
        reader.EndOfFields();
        var topics = ((ProduceResponse)Layout.Read(typeof(ProduceResponse), reader, header.Version)).Topics;
        _offsets.Enqueue(topics.Flat().Single().Offset);
        if (_offsets.Count > 1)
        {
            return frame;
        }

        await _secondSent.Task.WaitAsync(_ended.Token);
        var timedOut = new ProduceResponse(topics.Map((_, each) => each with { Error = KafkaError.RequestTimedOut, Offset = -1 }));
        var writer = new FrameWriter { IsFlexible = reader.IsFlexible };
        writer.Number(header.Correlation);
        writer.EndOfFields();
        Layout.Write(timedOut, writer, header.Version);
        var bytes = new ArrayBufferWriter<byte>();
        writer.CopyTo(bytes);
        return bytes.WrittenSpan.ToArray();
    }

    private async Task CopyAsync(TcpClient from, TcpClient to, Func<byte[], Task<byte[]>> change)
    {
        while (true)
        {
            var frame = new byte[sizeof(int)];
            await from.GetStream().ReadExactlyAsync(frame, _ended.Token);
            Array.Resize(ref frame, sizeof(int) + BinaryPrimitives.ReadInt32BigEndian(frame));
            await from.GetStream().ReadExactlyAsync(frame.AsMemory(sizeof(int)), _ended.Token);
            await to.GetStream().WriteAsync(await change(frame), _ended.Token);
        }
    }
}
