using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.Loader;
using ActorCluster.Client.Topics.Streams;
using Xunit;

namespace ActorCluster.Tests.Client.Streams;

public sealed class ApplicationCodeTests
{
    /// <summary>The application is the same file each time, and does not reference the changed library directly.</summary>
    [Fact]
    public void A_fix_in_an_indirectly_referenced_library_changes_the_fingerprint()
    {
        var rules = Build("Fingerprinted.Rules", parent: null);
        var domain = Build("Fingerprinted.Domain", Deploy(rules).GetType("Class"));
        var application = Build("Fingerprinted.App", Deploy(rules, domain).GetType("Class"));
        var before = ApplicationCode.Around([Deploy(rules, domain, application)]).Fingerprint;
        Assert.Equal(before, ApplicationCode.Around([Deploy(rules, domain, application)]).Fingerprint);

        var fixedRules = Build("Fingerprinted.Rules", parent: null);
        Assert.NotEqual(before, ApplicationCode.Around([Deploy(fixedRules, domain, application)]).Fingerprint);
    }

    private static byte[] Build(string name, Type? parent)
    {
        var assembly = new PersistedAssemblyBuilder(new AssemblyName(name), typeof(object).Assembly);
        assembly.DefineDynamicModule(name).DefineType("Class", TypeAttributes.Public, parent).CreateType();
        using var image = new MemoryStream();
        assembly.Save(image);
        return image.ToArray();
    }

    private static Assembly Deploy(params byte[][] images)
    {
        var context = new AssemblyLoadContext(name: null);
        return images.Select(image => context.LoadFromStream(new MemoryStream(image))).ToList()[^1];
    }
}
