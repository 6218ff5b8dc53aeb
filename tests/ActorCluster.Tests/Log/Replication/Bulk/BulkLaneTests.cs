using ActorCluster.Core;
using ActorCluster.Core.Raft;
using ActorCluster.Replication.Peers;
using Xunit;
using static ActorCluster.Tests.Replication.Given;

namespace ActorCluster.Tests.Replication;

public sealed class BulkLaneTests
{
    private const int LargeObjectBytes = 85_000;

    private readonly HandClock _clock = new();
    private readonly Queue<PeerEnvelope> _wire = [];
    private readonly PieceAssembly _assembly = new();
    private readonly List<PeerEnvelope> _received = [];
    private readonly BulkLane _lane;

    public BulkLaneTests() => _lane = new(_wire.Enqueue, _clock);

    [Fact]
    public void A_heartbeat_and_a_read_overtake_a_large_append_and_name_only_entries_that_were_sent()
    {
        _lane.Send(Append(8, new byte[4 << 20]));
        var heartbeat = new AppendRequest(new(1), Id(1, 8), [], new(7), Round: 5);
        var read = new ReadIndexReply(new(1), 3, new LogIndex(7));
        _lane.Send(new(N1, N2, default, [heartbeat, read]));

        Assert.Equal(PieceWindow.MinPieces + 1, _wire.Count);
        Assert.Equal(read, _wire.Last().Messages[1]);
        DeliverAll();
        var appends = _received.Select(envelope => (AppendRequest)envelope.Messages[0]);
        Assert.Equal([(7L, 0, 5L), (7, 1, 0), (8, 0, 5)], appends.Select(one => (one.Previous.Index.Value, one.Entries.Count, one.Round)));
    }

    [Fact]
    public void Forwarded_commands_overtake_bulk_ones_which_keep_their_order()
    {
        foreach (var (number, size, isBulk) in new[] { (1, 1 << 20, true), (2, 10, true), (3, 10, false) })
        {
            _lane.Send(new(N1, N2, default, [], new(new(1), [new(number, new byte[size])]) { IsBulk = isBulk }));
        }

        DeliverAll();
        Assert.Equal([(3L, false), (1, true), (2, true)], _received.Select(one => (one.Commands!.Commands[0].Number, one.Commands.IsBulk)));
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 0.05)]
    [InlineData(3, 0.2)]
    public void Appends_arrive_unchanged_and_in_order_unless_a_piece_is_lost(int seed, double loss)
    {
        var random = new Random(seed);
        var payloads = Enumerable.Range(0, 60).Select(_ => new byte[random.Next(1 << random.Next(14, 21))]).ToList();
        foreach (var (index, payload) in payloads.Index())
        {
            random.NextBytes(payload);
            _lane.Send(Append(index + 1, payload));
            Deliver(random.Next(_wire.Count), () => random.NextDouble() < loss);
        }

        _clock.HighResMonotonicClock += PieceWindow.Timeout;
        _lane.DrainIfStalled();
        DeliverAll();

        var entries = _received.SelectMany(envelope => ((AppendRequest)envelope.Messages[0]).Entries).ToList();
        var indexes = entries.ConvertAll(entry => (int)entry.Index.Value);
        Assert.Equal(indexes.Distinct().Order(), indexes);
        Assert.Equal(loss == 0, entries.Count == payloads.Count);
        Assert.Equal(payloads.Count, indexes[^1]);
        Assert.All(entries, entry => Assert.True(entry.Payload.Span.SequenceEqual(payloads[(int)entry.Index.Value - 1])));
    }

    [Fact]
    public void Lost_receipts_hold_the_lane_only_until_the_timeout()
    {
        _lane.Send(Append(1, new byte[1 << 20]));
        _lane.Confirm(long.MaxValue);
        _lane.DrainIfStalled();
        Assert.Equal(PieceWindow.MinPieces, _wire.Count);

        _clock.HighResMonotonicClock += PieceWindow.Timeout;
        _lane.DrainIfStalled();
        Assert.True(_wire.Last().Piece!.IsLast);
    }

    [Fact]
    public void The_window_grows_on_a_long_link_and_shrinks_when_a_queue_forms()
    {
        _lane.Send(Append(1, new byte[16 << 20]));
        RoundTrips(2, milliseconds: 50);
        Assert.InRange(_wire.Count, 3 * PieceWindow.MinPieces, int.MaxValue);
        RoundTrips(2, milliseconds: 200);
        Assert.Equal(PieceWindow.MinPieces, _wire.Count);

        void RoundTrips(int count, int milliseconds)
        {
            for (var i = 0; i < count; i++)
            {
                _clock.HighResMonotonicClock += TimeSpan.FromMilliseconds(milliseconds);
                Deliver(_wire.Count, () => false);
            }
        }
    }

    [Theory]
    [InlineData(-1, 100)]
    [InlineData(95, 100)]
    [InlineData(0, int.MaxValue)]
    public void A_piece_outside_its_envelope_is_refused(int offset, int total) =>
        Assert.Throws<FormatException>(() => Travelled(new(N1, N2, default, []) { Piece = new(1, offset, total, [new byte[10]]) }));

    private static PeerEnvelope Append(long index, byte[] payload) =>
        new(N1, N2, default, [new AppendRequest(new(1), Id(1, index - 1), [new(Id(1, index), EntryKind.Command, payload)], new(0), 0)]);

    private static PeerEnvelope Travelled(PeerEnvelope envelope)
    {
        var bytes = CompactWriter.Encode(envelope, EnvelopeCoding.Write);
        Assert.InRange(bytes.Length, 1, LargeObjectBytes - 1000);
        var reader = new CompactReader(bytes);
        return EnvelopeCoding.Read(ref reader);
    }

    private void DeliverAll() => Deliver(int.MaxValue, () => false);

    private void Deliver(int count, Func<bool> isLost)
    {
        for (; count > 0 && _wire.TryDequeue(out var sent); count--)
        {
            if (isLost())
            {
                continue;
            }

            var envelope = Travelled(sent);
            if ((envelope.Piece is null ? envelope : _assembly.Add(N1, envelope.Piece)) is { } whole)
            {
                _received.Add(whole);
            }

            if (envelope.Piece is { } piece && PieceWindow.NeedsReceipt(piece))
            {
                _lane.Confirm(piece.Number);
            }
        }
    }
}
