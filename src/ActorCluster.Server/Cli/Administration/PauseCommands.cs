using System.CommandLine;
using ActorCluster.Client.Administration;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;
using ActorCluster.Server.Client;
using ActorCluster.Server.Terminal;

namespace ActorCluster.Server.Cli.Administration;

/// <summary><c>actorcluster pause|resume</c> and <c>actorcluster space pause|resume</c>.</summary>
internal static class PauseCommands
{
    private const string Work = "sagas, workflows, schedules, webhooks, forwards and retention";

    private static readonly Argument<string> Name = new("name") { Description = "The space" };

    public static Command Pause() => new Command("pause", $"Stops the {Work} of the cluster, or of --space")
        .Printing((client, _, cancellation) => PauseAsync(client, client.Space, cancellation));

    public static Command Resume() => new Command("resume", "Ends the pause of the cluster, or of --space")
        .Printing((client, _, cancellation) => ResumeAsync(client, client.Space, cancellation));

    public static Command PauseSpace() => new Command("pause", $"Stops a space's {Work}") { Name }
        .Printing((client, parsed, cancellation) => PauseAsync(client, parsed.GetValue(Name), cancellation));

    public static Command ResumeSpace() => new Command("resume", "Ends a space's pause") { Name }
        .Printing((client, parsed, cancellation) => ResumeAsync(client, parsed.GetValue(Name), cancellation));

    /// <summary>The line that a restore adds for a paused space.</summary>
    /// <summary>The option with which a restore does not pause.</summary>
    public static Option<bool> AtOnce { get; } = new("--resume") { Description = "Run automatic work at once. Default: begin paused" };

    public static string[] NoteOnCluster(bool isPaused) =>
        isPaused ? [$"The cluster begins paused. To start its {Work}: actorcluster resume"] : [];

    public static string[] NoteOn(SpaceSummary space) =>
        space.IsPaused ? [$"It is paused. To start its {Work}: actorcluster space resume {space.Name}"] : [];

    private static async Task<Printout> PauseAsync(ClusterCalls client, string? space, CancellationToken cancellation)
    {
        var reply = await client.ResponseOfAsync(cluster =>
            space is null ? cluster.Spaces.PauseClusterAsync(cancellation) : cluster.Spaces.PauseAsync(space, cancellation));
        return Printout.OfChange(reply, $"{Describe(space)} is paused; work in flight may still finish");
    }

    private static async Task<Printout> ResumeAsync(ClusterCalls client, string? space, CancellationToken cancellation)
    {
        var reply = await client.ResponseOfAsync(cluster =>
            space is null ? cluster.Spaces.ResumeClusterAsync(cancellation) : cluster.Spaces.ResumeAsync(space, cancellation));
        var status = reply.Read<PauseStatus>();
        var others = status.PausedSpaces is [] ? "" : $"; these spaces stay paused: {string.Join(", ", status.PausedSpaces)}";
        return new(reply, (Printout.UnchangedIn(reply) ?? $"{Describe(space)} is resumed") + others);
    }

    private static string Describe(string? space) => space is null ? "the cluster" : $"space {space}";
}
