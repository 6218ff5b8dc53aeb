using ActorCluster.Core.Raft;

namespace ActorCluster.Core.Tests.Simulation;

/// <summary>What to simulate.</summary>
/// <param name="Seed">Decides everything: the world, its faults, its clients. The same seed gives the same run.</param>
/// <param name="Steps">How many inputs the members take together while faults strike.</param>
/// <param name="Members">How many members; null: the seed decides, 3 or 5.</param>
/// <param name="Bug">A planted bug (<see cref="Simulator.Bugs"/>), or null; it says the protocol too.</param>
/// <param name="Protocol">
/// "raft"; "registers": Raft, and registers beside its log; or "contended-register": the same, with one register that all clients use.
/// </param>
internal sealed record SimulationSettings(ulong Seed, long Steps, int? Members = null, string? Bug = null, string Protocol = "raft");

/// <summary>How a run ended.</summary>
/// <param name="Failure">What was broken; null where nothing was.</param>
/// <param name="Coverage">What the run met.</param>
/// <param name="FaultFreeUnits">How long the cluster took to serve everybody again after the faults ended.</param>
internal sealed record SimulationResult(ulong Seed, string? Failure, Coverage Coverage, long FaultFreeUnits);

/// <summary>Runs one simulated cluster: a time of faults, then a time without, in which it must make progress.</summary>
internal static class Simulator
{
    /// <summary>Within so many of the longest election time-outs everything works again. Generous: what it must catch is "never".</summary>
    private const int PatienceElections = 60;

    /// <summary>A member that has just been added has to read the whole log first, one entry at a time where a message holds no more.</summary>
    private const int PatienceUnitsPerEntry = 20;

    /// <summary>The protocols that can be simulated.</summary>
    public static IReadOnlyList<string> Protocols => ["raft", "registers", "contended-register"];

    /// <summary>The planted bugs by name.</summary>
    public static IReadOnlyList<string> Bugs => [.. PlantedBugs.Names, .. PlantedRegisterBugs.Names];

    /// <summary>Runs what the settings say; never throws for what the cluster does wrong.</summary>
    public static SimulationResult Run(SimulationSettings settings, TextWriter? transcript = null)
    {
        var rng = new Rng(settings.Seed);
        var profile = Profile.Draw(rng, settings.Members);
        if (settings.Bug is { } bug ? PlantedRegisterBugs.NeedsContention(bug) : settings.Protocol == "contended-register") profile = Profile.OfContendedRegister(profile);
        transcript?.WriteLine($"seed {settings.Seed}: {profile}");
        var coverage = new Coverage();
        World? world = null;
        try
        {
            world = new World(Protocol(settings, profile, coverage), profile, rng, transcript, coverage);
            world.Run(settings.Steps, long.MaxValue);
            world.EndFaults();
            var units = Recover(world);
            world.Registers.Judge();
            return new SimulationResult(settings.Seed, null, coverage, units);
        }
        catch (Exception e) when (e is SimulationFailure or InvariantViolation)
        {
            world?.Say($"FAILURE: {e.Message}");
            return new SimulationResult(settings.Seed, e.Message, coverage, 0);
        }
    }

    private static IProtocol Protocol(SimulationSettings settings, Profile profile, Coverage coverage)
    {
        var (raft, bug) = (profile.Options, settings.Bug);
        if (bug is not null && PlantedRegisterBugs.Names.Contains(bug)) return PlantedRegisterBugs.Plant(bug, raft, coverage);
        if (bug is not null) return PlantedBugs.Plant(bug, raft, coverage);
        return settings.Protocol switch
        {
            "raft" => new RaftProtocol(raft, coverage),
            "registers" or "contended-register" => new RegistersProtocol(raft, coverage),
            _ => throw new ArgumentException($"no protocol is called {settings.Protocol}", nameof(settings)),
        };
    }

    private static long Recover(World world)
    {
        var began = world.Now;
        var agreedBefore = world.History.Agreed;
        var completedBefore = world.Clients.FewestCompleted;
        var registersBefore = world.Registers.FewestCompleted;
        var patience = (long)PatienceElections * world.Profile.Options.MaxElectionTimeoutTicks * Profile.TickUnits;
        if (world.Profile.ChangesMembers) patience += PatienceUnitsPerEntry * agreedBefore.Value;
        while (!IsWhole(world, agreedBefore, completedBefore) || !world.Registers.HaveCompleted(registersBefore + 2))
        {
            if (world.Now > began + patience)
                throw new SimulationFailure($"no progress: {patience} units after the faults ended not everybody is served; agreed through {world.History.Agreed}; {world.Operators}; operations on registers {world.Registers.FewestCompleted - registersBefore}");
            world.Run(long.MaxValue, world.Now + 50);
        }

        return world.Now - began;
    }

    /// <summary>No change of the members is half done, every member has applied all that was agreed when the faults ended and more, every client has been served twice.</summary>
    private static bool IsWhole(World world, LogIndex agreedBefore, long completedBefore) =>
        world.Clients.FewestCompleted >= completedBefore + 2 && world.Operators.Members.All(node => node.IsStruck || node.Applied > agreedBefore) && world.Operators.IsSettled && world.Strikes.IsSettled;
}
