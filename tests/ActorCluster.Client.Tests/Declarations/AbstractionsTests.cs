using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.Loader;
using ActorCluster.Client;
using ActorCluster.Client.Legacy.Topics;
using Xunit;

namespace ActorCluster.Tests.Client.Declarations;

public sealed class AbstractionsTests
{
    [Fact]
    public void The_attributes_need_only_dotnet() => Assert.All(
        typeof(TopicAttribute).Assembly.GetReferencedAssemblies(),
        reference => Assert.StartsWith("System.", reference.Name));

    [Fact]
    public void An_assembly_that_uses_only_the_attributes_is_the_application_s()
    {
        var assembly = new PersistedAssemblyBuilder(new AssemblyName("PackagedDomain"), typeof(object).Assembly);
        var type = assembly.DefineDynamicModule("PackagedDomain").DefineType("PackagedEvent", TypeAttributes.Public);
        type.SetCustomAttribute(new(typeof(EventTypeAttribute).GetConstructors()[0], ["packaged-event"]));
        type.CreateType();
        using var image = new MemoryStream();
        assembly.Save(image);
        image.Position = 0;
        new AssemblyLoadContext(name: null).LoadFromStream(image);

        Assert.True(new ApplicationClasses([]).HasAssembly("PackagedDomain"));
    }
}
