using Xunit;

namespace ActorCluster.TestSupport;

/// <summary>
/// A test that needs "unix", "linux" or a program which does not come with .NET (<see cref="ForeignProgram"/> knows them all).
/// Where that is missing, the test is skipped with the reason.
/// <c>.ci/run</c> installs every one of them and allows no skip.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class FactNeedingAttribute : FactAttribute, INeedsProgram
{
    private readonly string _program;

    public FactNeedingAttribute(string program, params string[] otherPrograms)
    {
        (_program, OtherPrograms) = (program, otherPrograms);
        Skip = otherPrograms.Prepend(program).Select(ForeignProgram.WhyUnusable).FirstOrDefault(reason => reason is not null);
    }

    public IReadOnlyList<string> OtherPrograms { get; }

    public string ProgramFor(object?[] arguments) => _program;
}
