using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using ActorCluster.Client.Values;

namespace ActorCluster.Hosting.Testing.Faults;

/// <summary>
/// The faults that a seed picks. Each choice is a hash of the seed and of a place in the application's code, such as "the second write
/// in the first run of activity Charge". No choice draws from a shared sequence, so the order of the questions changes no answer.
/// </summary>
internal sealed partial class FaultPlan(int seed)
{
    /// <summary>The last run has no faults, so that all work ends.</summary>
    public const int MaxRuns = 3;

    /// <summary>Replaces GUIDs and long numbers, which tests put into names to keep them apart.</summary>
    public static string WithoutIds(string name) => Ids().Replace(name, "*");

    /// <summary>Whether a run that has succeeded is followed by another.</summary>
    public bool Repeats(RepeatableWork work, int run) => run < MaxRuns && Picks(work, $"run {run} is repeated");

    /// <summary>
    /// Whether a write loses its response. Retries must get through, so this spares later attempts, and the write after a lost one.
    /// </summary>
    public bool Loses(RepeatableWork work, int run, int write) =>
        work.Attempt == 1 && run < MaxRuns && write > 0 && Picks(work, $"run {run} loses write {write}") && !Loses(work, run, write - 1);

    [GeneratedRegex("[0-9a-fA-F]{8,}(-[0-9a-fA-F]{4,})*")]
    private static partial Regex Ids();

    private bool Picks(RepeatableWork work, FormattableString fault)
    {
        var question = FormattableString.Invariant($"{seed}\n{WithoutIds(work.Name)}\n{work.Attempt}\n{fault}");
        return SHA256.HashData(Encoding.UTF8.GetBytes(question))[0] % 2 == 0;
    }
}
