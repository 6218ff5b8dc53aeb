using Akka.Actor;

namespace ActorCluster.Tests.Seeded;

/// <summary>What a seed's network is like.</summary>
/// <param name="DropPerMille">Of a thousand messages this many are lost.</param>
/// <param name="OvertakePerMille">Of a thousand messages this many do not keep to the order of their link.</param>
/// <param name="MaxDelay">The longest way.</param>
internal sealed record NetworkProfile(int DropPerMille, int OvertakePerMille, TimeSpan MaxDelay)
{
    public static readonly NetworkProfile Good = new(0, 0, TimeSpan.FromMilliseconds(2));
}

/// <summary>Carries bytes between the processes of a run: late, out of order, or not at all, as the seed decides.</summary>
internal sealed class SeededNetwork(SeededLoop loop)
{
    private readonly SortedDictionary<string, SeededEndpoint> _listening = new(StringComparer.Ordinal);
    private readonly HashSet<(string From, string To)> _cuts = [];
    private readonly Dictionary<(string From, string To), TimeSpan> _lastArrival = [];

    public NetworkProfile Profile { get; set; } = NetworkProfile.Good;

    /// <summary>Chooses messages that are lost on every link.</summary>
    public Func<SeededParcel, bool>? Loses { get; set; }

    public bool IsWhole => _cuts.Count == 0;

    public void Listen(SeededEndpoint endpoint) => _listening[endpoint.Address.ToString()] = endpoint;

    /// <summary>The way from one process to another works no more.</summary>
    public void Cut(string from, string to)
    {
        if (from != to && _cuts.Add((from, to)))
        {
            loop.Trace.Say($"cut {from} -> {to}");
        }
    }

    public void Heal()
    {
        if (_cuts.Count > 0)
        {
            loop.Trace.Say("the network is whole");
        }

        _cuts.Clear();
    }

    /// <summary>Those who were connected with a process that is gone hear of it, some of them, some time.</summary>
    public void Gone(SeededEndpoint gone)
    {
        foreach (var other in _listening.Values.Where(other => other.Process.IsUp && other != gone).ToList())
        {
            if (loop.Random.Next(4) > 0)
            {
                TellLost(other, gone, Milliseconds(1, 50));
            }
        }
    }

    /// <summary>Two processes that live both take the connection between them for lost.</summary>
    public void Disassociate(SeededEndpoint one, SeededEndpoint other)
    {
        TellLost(one, other, Milliseconds(0, 20));
        TellLost(other, one, Milliseconds(0, 20));
    }

    public void Send(SeededEndpoint from, Address to, SeededParcel parcel)
    {
        loop.Guard();
        if (!_listening.TryGetValue(to.ToString(), out var target) || !target.Process.IsUp)
        {
            return;
        }

        var link = (from.Process.Name, target.Process.Name);
        if (_cuts.Contains(link) || Loses?.Invoke(parcel) == true || loop.Random.Next(1000) < Profile.DropPerMille)
        {
            loop.Trace.Say(link.Item1, $"loses a message to {link.Item2}: {parcel.Manifest}");
            return;
        }

        var arrival = loop.Now + TimeSpan.FromTicks(loop.Random.NextInt64(TimeSpan.TicksPerMillisecond / 20, Profile.MaxDelay.Ticks + 1));
        if (loop.Random.Next(1000) >= Profile.OvertakePerMille)
        {
            arrival = _lastArrival.TryGetValue(link, out var last) && last > arrival ? last : arrival;
            _lastArrival[link] = arrival;
        }

        loop.At(arrival, new SeededTimer(target.Process, () => Arrive(from, target, parcel, link)));
    }

    private void Arrive(SeededEndpoint from, SeededEndpoint target, SeededParcel parcel, (string From, string To) link)
    {
        // As remoting has it: what a process has sent comes before anything that its successor sends, or not at all.
        var isLatest = _listening[from.Address.ToString()] == from;

        // What is under way when the link is cut does not arrive either.
        if (isLatest && !_cuts.Contains(link))
        {
            target.Arrived(parcel);
        }
    }

    private void TellLost(SeededEndpoint endpoint, SeededEndpoint lost, TimeSpan delay) =>
        loop.At(loop.Now + delay, new SeededTimer(endpoint.Process, () => endpoint.Lost(lost)));

    private TimeSpan Milliseconds(int least, int most) => TimeSpan.FromMilliseconds(loop.Random.Next(least, most + 1));
}
