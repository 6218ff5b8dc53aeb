namespace ActorCluster.EntityFrameworkCore.Projecting.Rules;

/// <summary>What an instance does with the rows that it finds of a projection.</summary>
internal enum CodeVerdict
{
    Continue,

    /// <summary>The rows are those of another declared version.</summary>
    Rebuild,

    /// <summary>They are those of another build on a developer's machine. That is no reason to stop if events are gone.</summary>
    RebuildIfPossible,

    /// <summary>A higher version has built them, and one still runs.</summary>
    LeaveToHigher,

    /// <summary>A higher version has built them, and the cluster has yet to say which versions run.</summary>
    AwaitVersions,
}

/// <summary>Keeps a projection's rows those of one version, without two versions that rebuild in turn.</summary>
internal static class CodeRule
{
    /// <param name="ofRows">The version that has built the rows.</param>
    /// <param name="own">This instance's version.</param>
    /// <param name="running">The versions of the service's other instances; null while they are not known.</param>
    /// <param name="isOtherDevelopmentBuild">Whether the host is in <c>Development</c>, and other code has built the rows.</param>
    public static CodeVerdict Decide(int ofRows, int own, IEnumerable<int>? running, bool isOtherDevelopmentBuild)
    {
        if (ofRows == own)
        {
            return isOtherDevelopmentBuild ? CodeVerdict.RebuildIfPossible : CodeVerdict.Continue;
        }

        if (ofRows < own)
        {
            return CodeVerdict.Rebuild;
        }

        // This is a rollback, or the old half of a rolling deployment.
        if (running is null)
        {
            return CodeVerdict.AwaitVersions;
        }

        return running.Any(version => version > own) ? CodeVerdict.LeaveToHigher : CodeVerdict.Rebuild;
    }
}
